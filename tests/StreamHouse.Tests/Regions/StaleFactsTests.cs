using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;

namespace StreamHouse.Tests.Regions;

/// <summary>One server of the source names two partitions. Another, which has not heard of the split, gives the facts.</summary>
public sealed class StaleFactsTests : MirrorRig
{
    [Fact]
    public async Task Link_asks_for_the_settings_of_all_its_mirrors_at_once()
    {
        await CreateAsync("t");
        await CreateAsync("u");
        await CreateAsync("v");

        await Eventually.TrueAsync(() => Source.AskedSettings.Any(topics => topics.Order().SequenceEqual(["t", "u", "v"])));
    }

    [Fact]
    public async Task No_mirror_is_created_from_them()
    {
        Set((LinkFacts.Partitions, "1"));
        Source.Partitions = 2;

        (await CreateAsync().ShouldThrowAsync<BrokerException>()).Code.ShouldBe(BrokerErrorCode.TimedOut);
        Rig.Broker.Topics.Find("t").ShouldBeNull();
    }

    [Fact]
    public async Task A_mirror_grows_only_when_the_facts_have_followed()
    {
        Set((LinkFacts.Partitions, "1"));
        await CreateAsync();
        Source.Partitions = 2;

        // The look that brings the second value has begun after the growth.
        foreach (long bytes in (long[])[1_000_000, 2_000_000])
        {
            Set((LinkFacts.Partitions, "1"), ("retention.bytes", $"{bytes}"));
            await Eventually.TrueAsync(() => Topic.Config.RetentionBytes == bytes);
        }
        Topic.Partitions.ShouldBe(1);

        Set((LinkFacts.Partitions, "2"));
        await Eventually.TrueAsync(() => Topic.Partitions == 2);
    }
}

using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Topics;

/// <summary>Topics with <c>cleanup.policy=compact</c>.</summary>
public sealed class CompactedTopicTests
{
    [Theory]
    [InlineData("compact", BrokerErrorCode.InvalidRecord)]
    [InlineData("compact,delete", BrokerErrorCode.InvalidRecord)]
    [InlineData("delete", BrokerErrorCode.None)]
    public async Task Records_without_a_key_are_refused(string policy, BrokerErrorCode expected)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("cleanup.policy", policy));

        AppendResult keyless = await rig.Append(topic, Batch("key", null));
        AppendResult keyed = await rig.Append(topic, Batch("key", ""));

        keyless.Error.ShouldBe(expected);
        keyed.Error.ShouldBe(BrokerErrorCode.None, keyed.Message);
        if (expected != BrokerErrorCode.None)
        {
            keyless.Message!.ShouldContain("Records without a key in this batch: 1 of 2");
        }
    }

    [Theory]
    [InlineData("delete", true, false)]
    [InlineData("compact", false, true)]
    [InlineData("compact,delete", true, true)]
    [InlineData("", false, false)]
    public void The_policy_decides_which_settings_have_an_effect(string policy, bool retains, bool compacts)
    {
        IReadOnlyList<string> unused = TopicSettings.UnusedIn(TopicConfig.Default.With("cleanup.policy", policy));

        (!unused.Contains("retention.bytes"), !unused.Contains("min.cleanable.dirty.ratio")).ShouldBe((retains, compacts));
    }

    private static byte[] Batch(params string?[] keys) => TestBatch.Of(keys.Select(key => new TestRecord("value"u8.ToArray(), key)));
}

using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

/// <summary>A fetch waits only while there are fewer bytes than it wants, wherever they are.</summary>
public class FetchMinimumTests
{
    // Longer than the test: a fetch that waits fails it.
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task A_fetch_reads_as_many_slices_as_it_needs()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        for (int i = 0; i < 100; i++)
        {
            await rig.AppendAsync(topic, new string('x', 200));
            await rig.TierAsync(topic);
        }
        await rig.RestartAsync();

        using FetchResult result = await rig.FetchAsync(topic, 0, wait: Wait, bytesMin: 25_000).WaitAsync(Eventually.Limit);

        result.Partitions[0].Bytes.ShouldBeGreaterThanOrEqualTo(25_000);
    }

    [Fact]
    public async Task A_fetch_continues_from_objects_into_the_tail()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, new string('x', 200));
        await rig.TierAsync(topic);
        await rig.RestartAsync();
        for (int i = 0; i < 50; i++)
        {
            await rig.AppendAsync(topic, new string('y', 200));
        }

        using FetchResult result = await rig.FetchAsync(topic, 0, wait: Wait, bytesMin: 10_000).WaitAsync(Eventually.Limit);

        result.Partitions[0].Bytes.ShouldBeGreaterThanOrEqualTo(10_000);
        List<string> read = [];
        EngineRig.Decode(result.Partitions[0], 0, read).ShouldBe(51);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fetch_does_not_wait_for_more_than_its_own_limit_lets_it_return(bool tiered)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, new string('x', 600));
        await rig.AppendAsync(topic, new string('y', 600));
        if (tiered)
        {
            await rig.TierAsync(topic);
            await rig.RestartAsync();
        }

        using FetchResult result = await rig.FetchAsync(topic, 0, wait: Wait, bytesMin: 1000, bytesMax: 1000).WaitAsync(Eventually.Limit);

        (await rig.ReadAllAsync(topic)).Count.ShouldBe(2);
        result.Partitions[0].Bytes.ShouldBeInRange(600, 1000);
    }
}

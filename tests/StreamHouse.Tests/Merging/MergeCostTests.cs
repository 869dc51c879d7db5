using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using static StreamHouse.Tests.Merging.MergeRig;

namespace StreamHouse.Tests.Merging;

/// <summary>What merging reads, writes and asks.</summary>
public sealed class MergeCostTests
{
    private static readonly string Large = new('x', 600_000);

    /// <summary>An upload waits until all of a round's records have arrived.</summary>
    private static BrokerOptions Together(long retainedBytes) => ByHand with
    {
        Merging = ByHand.Merging with { ObjectsMin = 32 },
        Tail = ByHand.Tail with { RetainedBytesMax = retainedBytes },
        ObjectUploads = ByHand.ObjectUploads with { FlushWhenIdle = false, FlushInterval = TimeSpan.FromHours(1), FlushBytes = 8 << 20 },
    };

    [Fact]
    public async Task Slices_that_are_large_enough_to_read_stay()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        foreach (string value in (string[])[Large, Large, "v", "v", Large, Large])
        {
            await rig.FillAsync(topic, 1, value);
        }
        int puts = rig.Objects.Puts;

        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([1, 2, 4, 5, 6]);
        rig.Objects.Puts.ShouldBe(puts + 1);
    }

    [Fact]
    public async Task Large_uploads_of_small_slices_are_merged_from_the_tails_before_these_lose_them()
    {
        await using EngineRig rig = await EngineRig.StartAsync(Together(retainedBytes: 16 << 20));
        TopicDescription topic = await rig.CreateTopicAsync("t", 8, Durability.Object);
        int gets = rig.Stored.Reads;

        for (int round = 0; round < 9; round++)
        {
            await UploadAsync(rig, topic, _ => new string((char)('a' + round), 120_000));
        }

        // The ninth upload starts the merge, perhaps before its own commit.
        await Eventually.TrueAsync(async () => (await rig.RowsAsync(topic, 7))[0].EndOffset >= 7);
        rig.Stored.Reads.ShouldBe(gets);
        await rig.CollectAsync();
        await rig.RestartAsync();
        (await rig.ReadAllAsync(topic, 0, 7)).Select(record => record[^1]).ShouldBe("abcdefghi");
    }

    [Fact]
    public async Task Slices_that_have_left_the_tails_come_from_the_store()
    {
        await using EngineRig rig = await EngineRig.StartAsync(Together(retainedBytes: 0) with { Merging = ByHand.Merging });
        TopicDescription topic = await rig.CreateTopicAsync("t", 8, Durability.Object);
        for (int round = 0; round < 3; round++)
        {
            await UploadAsync(rig, topic, _ => new string((char)('a' + round), 120_000));
        }
        int gets = rig.Stored.Reads;

        await rig.MergeAsync();

        (rig.Stored.Reads - gets).ShouldBe(2);
        await rig.CollectAsync();
        (await rig.ReadAllAsync(topic, 0, 7)).Select(record => record[^1]).ShouldBe("abc");
    }

    [Fact]
    public async Task Quiet_partitions_beside_a_busy_one_are_merged_from_their_copies()
    {
        await using EngineRig rig = await EngineRig.StartAsync(Together(retainedBytes: 0) with { Merging = ByHand.Merging });
        TopicDescription topic = await rig.CreateTopicAsync("t", 5, Durability.Object);
        for (int round = 0; round < 4; round++)
        {
            await UploadAsync(rig, topic, partition => partition is 0 or 3 ? Large : $"{partition}-{round}");
        }
        int gets = rig.Stored.Reads;

        await rig.MergeAsync();

        rig.Stored.Reads.ShouldBe(gets);
        (await rig.EndsAsync(topic)).ShouldBe([1, 2, 3, 4]);
        foreach (int quiet in (int[])[1, 2, 4])
        {
            (await rig.RowsAsync(topic, quiet)).Count.ShouldBe(2);
            (await rig.ReadAllAsync(topic, 0, quiet)).ShouldBe(Enumerable.Range(0, 4).Select(round => $"{round}:{quiet}-{round}"));
        }
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 40)]
    public async Task Partitions_share_one_query_unless_the_leader_of_the_metadata_is_older(bool isOlder, int singleQueries)
    {
        await using EngineRig rig = await EngineRig.StartAsync(Together(retainedBytes: 0) with { Merging = ByHand.Merging });
        TopicDescription topic = await rig.CreateTopicAsync("t", 40, Durability.Object);
        for (int round = 0; round < 3; round++)
        {
            await UploadAsync(rig, topic, _ => "v");
        }
        List<string> calls = [];
        rig.Metadata.OnCall = call =>
        {
            lock (calls)
            {
                calls.Add(call);
            }
            if (isOlder && call == nameof(IMergeStore.ListSlicesFromAsync))
            {
                throw new BrokerException(BrokerErrorCode.InvalidRequest, "It does not know the method.");
            }
        };

        await rig.MergeAsync();

        rig.Metadata.OnCall = null;
        calls.Count(call => call == nameof(IMergeStore.ListSlicesFromAsync)).ShouldBe(1);
        calls.Count(call => call == nameof(IMergeStore.ListSmallSlicesAsync)).ShouldBe(singleQueries);
        (await rig.RowsAsync(topic, 39)).Select(row => row.EndOffset).ShouldBe([2, 3]);
    }

    private static async Task UploadAsync(EngineRig rig, TopicDescription topic, Func<int, string> valueOf)
    {
        Task<AppendResult[]> appends = Task.WhenAll(
            Enumerable.Range(0, topic.Partitions).Select(p => rig.Append(topic, EngineRig.Batch([valueOf(p)]), p)));
        await Eventually.TrueAsync(() => Task.FromResult(
            Enumerable.Range(0, topic.Partitions).All(p => rig.Status(topic, p) is var status && status.LogEndOffset > status.HighWatermark)));

        // A flush of single partitions would leave their bytes counted, and those would start an upload in the middle of a later round.
        rig.Broker.Uploads.Objects.Flush();
        (await appends.WaitAsync(Eventually.Limit)).ShouldAllBe(result => result.Error == BrokerErrorCode.None);
    }
}

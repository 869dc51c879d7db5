using StreamHouse.Broker;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Searches for offsets by time, while records move into objects or are deleted.</summary>
public class OffsetSearchTests
{
    private static readonly BrokerOptions NothingRetained = EngineRig.Options with { Tail = new TailOptions { RetainedBytesMax = 0 } };

    [Fact]
    public async Task Offsets_are_found_by_time_in_objects_and_in_the_tail()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        await rig.Append(topic, EngineRig.Batch(["a", "b", "c"], timestamp: 1_000));
        await rig.TierAsync(topic);
        await rig.Append(topic, EngineRig.Batch(["d", "e"], timestamp: 2_000));

        (await Find(0)).ShouldBe(0);
        (await Find(1_001)).ShouldBe(1);
        (await Find(1_500)).ShouldBe(3);
        (await Find(2_001)).ShouldBe(4);
        (await Find(9_999)).ShouldBe(-1);
        (await rig.Broker.Partitions.FindOffsetAsync(partition, OffsetQuery.MaxTimestamp, 0, ReadConsistency.Strong, CancellationToken.None))
            .ShouldBe(new OffsetResult(4, 2_001, rig.Status(topic).LeaderEpoch));
        (await rig.Broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Earliest, 0, ReadConsistency.Strong, CancellationToken.None)).Offset.ShouldBe(0);
        (await rig.Broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, ReadConsistency.Strong, CancellationToken.None)).Offset.ShouldBe(5);

        async Task<long> Find(long timestamp) =>
            (await rig.Broker.Partitions.FindOffsetAsync(partition, OffsetQuery.ByTimestamp, timestamp, ReadConsistency.Strong, CancellationToken.None)).Offset;
    }

    [Theory]
    [InlineData(OffsetQuery.ByTimestamp)]
    [InlineData(OffsetQuery.MaxTimestamp)]
    public async Task A_record_is_found_although_it_moves_into_an_object_during_the_search(OffsetQuery query)
    {
        await using EngineRig rig = await EngineRig.StartAsync(NothingRetained);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Append(topic, EngineRig.Batch(["old"], timestamp: 1_000));
        await rig.TierAsync(topic);
        await rig.Append(topic, EngineRig.Batch(["new"], timestamp: 2_000));
        rig.Metadata.AfterList = () => rig.TierAsync(topic);

        OffsetResult found = await rig.Broker.Partitions.FindOffsetAsync(
            new TopicPartition(topic.Id, 0), query, 1_500, ReadConsistency.Strong, CancellationToken.None);

        found.ShouldBe(new OffsetResult(1, 2_000, rig.Status(topic).LeaderEpoch));
        rig.Metadata.AfterList.ShouldBeNull("the search has not read the manifest");
    }

    [Fact]
    public async Task A_record_that_is_deleted_during_the_search_is_not_the_answer()
    {
        await using EngineRig rig = await EngineRig.StartAsync(NothingRetained);
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        await rig.Append(topic, EngineRig.Batch(["a"], timestamp: 1_000));
        await rig.TierAsync(topic);
        await rig.Append(topic, EngineRig.Batch(["b"], timestamp: 2_000));
        await rig.TierAsync(topic);
        rig.Metadata.AfterList = () => rig.Broker.Partitions.DeleteRecordsAsync(partition, 1, CancellationToken.None);

        OffsetResult found = await rig.Broker.Partitions.FindOffsetAsync(
            partition, OffsetQuery.ByTimestamp, 500, ReadConsistency.Strong, CancellationToken.None);

        found.Offset.ShouldBe(1);
    }

    [Fact]
    public async Task A_reader_that_starts_at_a_time_gets_the_records_appended_while_its_start_is_searched()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Append(topic, EngineRig.Batch(["old"], timestamp: 1_000));
        await rig.TierAsync(topic);
        rig.Metadata.AfterList = () => rig.Append(topic, EngineRig.Batch(["new"], timestamp: 2_000));

        long start = await rig.Broker.Partitions.FindStartAsync(new TopicPartition(topic.Id, 0), 1_500, ReadConsistency.Strong, CancellationToken.None);

        start.ShouldBe(1);
    }

    [Theory]
    [InlineData(Acks.Leader)]
    [InlineData(Acks.None)]
    public async Task The_end_is_told_once_records_that_were_answered_early_are_visible(Acks acks)
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: new ManualTimeProvider());
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Log.Close();
        (await rig.Append(topic, EngineRig.Batch(["a"]), acks: acks)).Error.ShouldBe(BrokerErrorCode.None);

        Task<OffsetResult> end = EndAsync(rig, topic);
        end.IsCompleted.ShouldBeFalse();
        rig.Log.Open();

        (await end.WaitAsync(Eventually.Limit)).Offset.ShouldBe(1);
    }

    [Fact]
    public async Task The_visible_end_is_told_when_storage_is_away_for_long()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Log.Close();
        Task<AppendResult> pending = rig.Append(topic, EngineRig.Batch(["a"]));
        (await EndAsync(rig, topic)).Offset.ShouldBe(0, "nobody has an answer for it yet");
        await rig.Append(topic, EngineRig.Batch(["b"]), acks: Acks.Leader);

        (await EndAsync(rig, topic).WaitAsync(Eventually.Limit)).Offset.ShouldBe(0);

        pending.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task Queries_of_one_request_share_the_wait_for_storage()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 3);
        rig.Log.Close();
        for (int i = 0; i < 3; i++)
        {
            await rig.Append(topic, EngineRig.Batch(["a"]), i, Acks.Leader);
        }
        IEnumerable<TopicPartition> partitions = Enumerable.Range(0, 3).Select(p => new TopicPartition(topic.Id, p));
        TimeSpan wait = TimeSpan.FromSeconds(2);

        foreach (Task<OffsetResult> answer in rig.Broker.Partitions.FindOffsets(
            partitions, OffsetQuery.Latest, -1, ReadConsistency.Strong, CancellationToken.None))
        {
            clock.Advance(wait);
            wait = TimeSpan.Zero;
            (await answer.WaitAsync(Eventually.Limit)).Offset.ShouldBe(0);
        }
    }

    private static Task<OffsetResult> EndAsync(EngineRig rig, TopicDescription topic) =>
        rig.Broker.Partitions.FindOffsetAsync(new TopicPartition(topic.Id, 0), OffsetQuery.Latest, -1, ReadConsistency.Strong, CancellationToken.None);
}

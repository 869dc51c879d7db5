using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Leases;

/// <summary>A process that has lost a partition, but does not know it yet.</summary>
public sealed class FormerLeaderTests
{
    [Theory]
    [InlineData(false, BrokerErrorCode.OffsetOutOfRange)]
    [InlineData(true, BrokerErrorCode.NotLeader)] // Otherwise the reader would leave its position, although the next leader has that offset.
    public void Only_the_leader_tells_a_reader_that_its_offset_is_above_the_end(bool hasLostPartition, BrokerErrorCode error) =>
        SharedRig.Run(async rig =>
        {
            TopicPartition partition = await rig.LeadAsync();
            if (hasLostPartition)
            {
                await LoseAsync(rig, partition);
            }

            using FetchResult read =
                await rig.Broker.Partitions.FetchAsync(new FetchRequest([new FetchPartition(partition, 5, 1000)], 1, 1000, TimeSpan.Zero), Ct);

            read.Partitions[0].Error.ShouldBe(error);
        });

    [Theory]
    [InlineData(false, BrokerErrorCode.OutOfOrderSequence)]
    [InlineData(true, BrokerErrorCode.NotLeader)] // Otherwise the producer would stop for good, although the next leader has the batches in between.
    public void Only_the_leader_tells_a_producer_that_a_batch_is_missing(bool hasLostPartition, BrokerErrorCode error) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        Task<AppendResult> first = rig.Append(partition, producer: 7, sequence: 0);
        await rig.AdvanceUntilAsync(() => first.IsCompleted);
        (await first).Error.ShouldBe(BrokerErrorCode.None);
        if (hasLostPartition)
        {
            await LoseAsync(rig, partition);
        }

        (await rig.Append(partition, producer: 7, sequence: 5)).Error.ShouldBe(error);
        (await rig.Append(partition, producer: 7, sequence: 6)).Error.ShouldBe(error);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // Otherwise the reader would conclude that the log was truncated at that offset.
    public void Only_the_leader_tells_a_reader_where_an_epoch_ends(bool hasLostPartition) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        long epoch = rig.Broker.Partitions.Describe(partition).LeaderEpoch;
        if (hasLostPartition)
        {
            await LoseAsync(rig, partition);
            (await Assert.ThrowsAsync<BrokerException>(() => rig.Broker.Partitions.FindEpochEndAsync(partition, epoch, Ct)))
                .Code.ShouldBe(BrokerErrorCode.NotLeader);
            return;
        }

        (await rig.Broker.Partitions.FindEpochEndAsync(partition, epoch, Ct)).ShouldBe(new EpochEnd(epoch, 0));
    });

    /// <summary>The coordinator of a group must not know only the partitions that it leads itself.</summary>
    [Theory]
    [InlineData(1, 1)] // The next leader's epoch. The first leader stored the record.
    [InlineData(36, -1)] // An epoch of another log: the offset was copied from there.
    public void A_committed_offset_keeps_its_epoch_if_that_is_of_the_next_leaders_log(int epochsLater, int expected) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        Task<AppendResult> append = rig.Append(partition);
        await rig.AdvanceUntilAsync(() => append.IsCompleted);
        int epoch = (int)rig.Broker.Partitions.Describe(partition).LeaderEpoch;
        await rig.MoveAsync(partition);

        await rig.Broker.Groups.CommitOffsetsAsync("g", member: null, [new OffsetCommit(partition, 1, epoch + epochsLater)], Ct);
        GroupOffset committed = (await rig.Broker.Groups.FetchOffsetsAsync("g", null, Ct)).Single();

        committed.LeaderEpoch.ShouldBe(expected < 0 ? -1 : epoch + expected);
    });

    [Fact]
    public void Metrics_count_the_partitions_that_this_process_leads() => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        (rig.Read("streamhouse.partitions"), rig.Read("streamhouse.partitions.offline"), rig.Broker.Server.Status.Partitions).ShouldBe((1, 0, 1));

        await rig.MoveAsync(partition);
        await rig.AdvanceUntilAsync(() => rig.Broker.Server.Status.Partitions == 0);

        // Clients can use the partition: another process leads it.
        (rig.Read("streamhouse.partitions"), rig.Read("streamhouse.partitions.offline"), rig.Broker.Server.Status.Partitions).ShouldBe((0, 0, 0));
    });

    [Fact]
    public void Metrics_count_the_partitions_that_nobody_leads() => SharedRig.Run(async rig =>
    {
        await rig.Store.SetDrainingAsync((await rig.Store.ListNodesAsync(Ct)).Single().AgentId, draining: true, Ct);
        TopicDescription topic = new(new TopicId(Guid.NewGuid()), "t", 3, Durability.Object, TopicConfig.Default, rig.Time.GetUtcNow());
        await rig.Store.CreateTopicAsync(topic, Ct);
        await rig.AdvanceUntilAsync(() => rig.Broker.Topics.Find("t") is not null);

        (rig.Read("streamhouse.partitions"), rig.Read("streamhouse.partitions.offline")).ShouldBe((0, 3));
    });

    private static async Task LoseAsync(SharedRig rig, TopicPartition partition)
    {
        Session other = new(Guid.NewGuid(), "b", new Dictionary<string, string>());
        await rig.Store.RegisterSessionAsync(other, TimeSpan.FromMinutes(5), Ct);
        await rig.Store.CloseSessionAsync(rig.Broker.Server.Incarnation, Ct);
        await rig.Store.TakeLeasesAsync(other.Incarnation, [new HeldLease(partition, rig.Broker.Partitions.Describe(partition).LeaderEpoch)], Ct);
    }
}

using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Leases;

/// <summary>A process of a cluster while the metadata does not respond.</summary>
public sealed class AbsentMetadataTests
{
    /// <summary>Clients repeat a refused fetch at once.</summary>
    [Fact]
    public void A_reader_at_the_end_of_the_log_is_refused_only_after_its_wait() => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        rig.Metadata.Unavailable = true;
        rig.Time.Advance(SharedRig.Membership.SessionTimeToLive + TimeSpan.FromSeconds(1));

        Task<FetchResult> fetch = rig.Broker.Partitions.FetchAsync(
            new FetchRequest([new FetchPartition(partition, 0, 1000)], 1, 1000, TimeSpan.FromMilliseconds(500)), Ct).AsTask();
        await OneThread.PassAsync(50);

        fetch.IsCompleted.ShouldBeFalse();
        await rig.AdvanceUntilAsync(() => fetch.IsCompleted);
        using FetchResult read = await fetch;
        read.Partitions[0].Error.ShouldBe(BrokerErrorCode.NotLeader);
    });

    /// <summary>Clients need the leaders to read on.</summary>
    [Fact]
    public void Partitions_of_other_processes_are_described_as_last_known() => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        Session other = await rig.MoveAsync(partition);
        rig.Metadata.Unavailable = true;

        PartitionStatus status = (await rig.Broker.Partitions.ReadAsync(partition.Topic, Ct, needsOffsets: false)).Single();

        (status.Online, status.HighWatermark).ShouldBe((true, -1));
        await Assert.ThrowsAsync<BrokerException>(() => rig.Broker.Partitions.ReadAsync(partition.Topic, Ct));
        rig.Broker.Cluster.View!.LeaderOf(partition).Node!.Incarnation.ShouldBe(other.Incarnation);
    });
}

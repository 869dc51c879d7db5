using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.World.Disk;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Mutations;

/// <summary>Two breaks of the rules for producer sequences look similar. Each must break only its own rule.</summary>
[Full]
public sealed class SequenceBreakTests
{
    [Theory]
    [InlineData(EngineBreak.None, false)]
    [InlineData(EngineBreak.AdvanceSequenceBeforeDurability, true)]
    [InlineData(EngineBreak.SnapshotWithPendingState, false)]
    public void A_retry_is_acknowledged_before_the_first_try_is_durable(object what, bool acknowledged) => BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
    {
        TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
        world.Bucket.Faults = new ObjectFaults { FailsBefore = 1 };
        Task<AppendResult> first = BrokenNode.AppendAsync(node, partition, sequence: 0);
        await kernel.DelayAsync(TimeSpan.FromSeconds(2));
        Task<AppendResult> retry = BrokenNode.AppendAsync(node, partition, sequence: 0);
        await kernel.DelayAsync(TimeSpan.FromSeconds(2));
        first.IsCompleted.ShouldBeFalse();
        retry.IsCompleted.ShouldBe(acknowledged);

        // The write has failed permanently.
        node.Kill();
        world.Bucket.Faults = new ObjectFaults();
        await BrokenNode.StartAsync(kernel, node);
        (await BrokenNode.FinalLogAsync(node, partition)).ShouldBe(0);
        if (acknowledged)
        {
            (await retry).Error.ShouldBe(BrokerErrorCode.None);
        }
    });

    [Theory]
    [InlineData(EngineBreak.None, false)]
    [InlineData(EngineBreak.AdvanceSequenceBeforeDurability, false)]
    [InlineData(EngineBreak.SnapshotWithPendingState, true)]
    public void A_snapshot_knows_batches_above_its_slice_after_recovery(object what, bool known) => BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
    {
        TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Local);
        (await BrokenNode.AppendAsync(node, partition, sequence: 0)).BaseOffset.ShouldBe(0);
        node.Disk.Faults = new DiskFaults { SyncTime = (TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(5)) };
        Task<AppendResult> pending = BrokenNode.AppendAsync(node, partition, sequence: 1);
        // Wait until the first batch and its producer's state are in a slice.
        await kernel.DelayAsync(TimeSpan.FromSeconds(20));
        (await world.Database.Store.ListSegmentsAsync(partition, 0, 9, CancellationToken.None))[^1].EndOffset.ShouldBe(1);
        pending.IsCompleted.ShouldBeFalse();
        node.LosePower();
        node.Disk.Faults = new DiskFaults();
        await BrokenNode.StartAsync(kernel, node);
        (await BrokenNode.FinalLogAsync(node, partition)).ShouldBe(1);

        (await BrokenNode.AppendAsync(node, partition, sequence: 1)).Error.ShouldBe(BrokerErrorCode.None);
        (await BrokenNode.FinalLogAsync(node, partition)).ShouldBe(known ? 1 : 2);
    });
}

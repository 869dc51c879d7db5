using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Partitions;

/// <content>The partition's part in the splits of its topic.</content>
internal sealed partial class PartitionWriter
{
    private volatile PartitionSplits? _splits;

    /// <summary>Null unless the topic is split.</summary>
    public PartitionSplits? Splits => _splits;

    /// <summary>Applies a view of the topic's splits. An older view changes nothing.</summary>
    public void FollowSplits(TopicSplits? splits)
    {
        if (splits is not null)
        {
            lock (_lock)
            {
                _splits ??= new PartitionSplits(Partition.Partition, _services.Clock, _services.Latch);
                _splits.Follow(splits.LineageOf(Partition.Partition), _log.End);
            }
        }
    }

    /// <summary>Takes the next step of a parent. A mirror takes none, because its source decides.</summary>
    /// <param name="options">The times.</param>
    /// <param name="end">What to store now. Null while the parent still takes moved keys, or has some that are not in objects.</param>
    public SplitStep AdvanceSplit(SplitOptions options, out SplitEnd? end)
    {
        end = null;
        lock (_lock)
        {
            if (_closed is not null || _gate == WriteGate.Copying || _splits is not { IsDue: true } splits)
            {
                return SplitStep.None;
            }
            splits.StopAccepting(options, _log.End);
            if (splits.Refused == splits.Settled)
            {
                return SplitStep.Accepting;
            }
            end = _log.TieredEnd >= splits.RefusedFrom ? new SplitEnd(new HeldLease(Partition, Epoch), splits.Refused, splits.RefusedFrom) : null;
            return end is null ? SplitStep.Uploading : SplitStep.Storing;
        }
    }

    /// <summary>Notes that the metadata has an end of <see cref="AdvanceSplit"/>.</summary>
    public void SettleSplit(in SplitEnd end)
    {
        lock (_lock)
        {
            Invariant.Check(end.Lease.Partition == Partition, "A parent settles only its own split offset.", _services.Latch);
            _splits!.Settle(end.Partitions);
        }
    }

    private void TakeSplits(TopicDescription topic, Lease lease)
    {
        if (lease.Splits is not null)
        {
            _splits = new PartitionSplits(Partition.Partition, _services.Clock, _services.Latch);
            _splits.Take(lease, _log.End);
        }
        FollowSplits(topic.Splits);
    }
}

/// <summary>What a parent waits for.</summary>
internal enum SplitStep
{
    None,
    Accepting,
    Uploading,
    Storing,
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// What one writer knows of its topic's splits. As a child it is closed or open. As a parent it takes each split's moved keys at first, then refuses
/// them for now, and at last for ever. Guarded by the partition's lock. See docs/internals/splits.md.
/// </summary>
internal sealed class PartitionSplits(int partition, TimeProvider clock, FailureLatch latch)
{
    private bool _wasOpened;
    private long _acceptingSince;
    private long _movedKeyAt;

    /// <summary>Null unless the partition is a parent. It may be read without the lock.</summary>
    public MovedKeys? Moved { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The parent of a closed child. Null for other partitions.</summary>
    public int? AwaitedParent { get; private set; }

    /// <summary>The last split whose moved keys are refused.</summary>
    public int Refused { get; private set; }

    /// <summary>The last split whose offset this lease has read or stored. No later leader takes its moved keys.</summary>
    public int Settled { get; private set; }

    /// <summary>The log has no refused keys from this offset on.</summary>
    public long RefusedFrom { get; private set; }

    /// <summary>Whether the parent has yet to store a split offset.</summary>
    public bool IsDue => Moved?.Last > Settled;

    /// <summary>Applies the splits that were read with the lease.</summary>
    public void Take(Lease lease, long logEnd)
    {
        Invariant.Check(Moved is null && Refused == 0, "A writer takes the splits of its lease before any view.", latch);
        Settled = Refused = lease.Splits!.Children.TakeWhile(s => s.SplitOffset <= lease.EndOffset).LastOrDefault().Partitions;
        Follow(lease.Splits, logEnd);
    }

    /// <summary>Applies a view of the splits, which may be older than the last one.</summary>
    public void Follow(Lineage splits, long logEnd)
    {
        if (splits.Own is { } own)
        {
            Invariant.Check(own.Child == partition, "A writer follows the lineage of its own partition.", latch);
            _wasOpened |= own.IsOpen;
            AwaitedParent = _wasOpened ? null : own.Parent;
        }
        foreach (PartitionSplit split in splits.Children)
        {
            if (!(split.Partitions <= Moved?.Last))
            {
                Moved = new MovedKeys(partition, splits.Partitioner, Moved?.First ?? split.Partitions, split.Partitions);
                _acceptingSince = _movedKeyAt = clock.GetTimestamp();
            }

            // Another leader may have stored the offset. This writer may lack its last batches, so it must not refuse their retries for ever.
            if (split.IsOpen && split.Partitions > Refused)
            {
                (Refused, RefusedFrom) = (split.Partitions, logEnd);
            }
        }
        Invariant.Check(Settled <= Refused && Refused <= (Moved?.Last ?? 0), "A parent refuses only the keys of splits that it knows.", latch);
    }

    /// <summary>Notes that a producer still sends moved keys.</summary>
    public void NoteMovedKey() => _movedKeyAt = clock.GetTimestamp();

    /// <summary>Begins to refuse the moved keys of the last split, if none has come for a while or its time is over.</summary>
    public void StopAccepting(SplitOptions options, long logEnd)
    {
        if (Moved?.Last > Refused
            && (clock.GetElapsedTime(_movedKeyAt) >= options.QuietTime || clock.GetElapsedTime(_acceptingSince) >= options.AcceptTimeMax))
        {
            (Refused, RefusedFrom) = (Moved.Last, logEnd);
        }
    }

    /// <summary>Notes that a mirror is promoted. It has copied moved keys until now, whenever it has learnt of the splits.</summary>
    public void EndCopying(long logEnd) => RefusedFrom = logEnd;

    /// <summary>Notes that the metadata has the offsets of all splits up to this one.</summary>
    public void Settle(int partitions)
    {
        Invariant.Check(partitions <= Refused, "A parent refuses moved keys before it stores its split offset.", latch);
        Settled = Math.Max(Settled, partitions);
    }
}

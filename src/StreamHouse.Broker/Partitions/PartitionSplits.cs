using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Partitions;

/// <summary>What a parent waits for.</summary>
internal enum SplitStep
{
    None,
    Accepting,
    Uploading,
    Storing,
}

/// <summary>
/// One writer's part in the splits of its topic. As a child it is closed or open. As a parent it takes each split's moved keys at first, then refuses
/// them for now, and at last for ever. Guarded by the partition's lock. See docs/internals/splits.md.
/// </summary>
internal sealed class PartitionSplits(PartitionWriter partition, Lock partitionLock, PartitionLog log, TimeProvider clock, FailureLatch latch)
{
    // Stands for the producers that a former leader may have waited for. A split often moves its parent, because it adds partitions.
    private const long OfFormerLeader = -2;

    // franz-go retries after it has read the metadata, which it does at most every 5 s. This leaves room for two such waits.
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(12);

    // A producer sends the batches that it has queued for a parent one after the other.
    private static readonly TimeSpan NextBatchTime = TimeSpan.FromSeconds(2);

    // As a parent: the producers that a front end has refused. As a child: those that still have batches for an ancestor.
    private AwaitedProducers? _retrying;
    private AwaitedProducers? _late;
    private volatile bool _isSplit;
    private bool _wasOpened;
    private long _acceptingSince;
    private long _movedKeyAt;

    // The log has no refused keys from this offset on.
    private long _refusedFrom;

    /// <summary>Whether the topic is split. It may be read without the lock.</summary>
    public bool IsSplit => _isSplit;

    /// <summary>Null unless the partition is a parent. It may be read without the lock.</summary>
    public MovedKeys? Moved { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The parent of a closed child. Null for other partitions.</summary>
    public int? AwaitedParent { get; private set; }

    /// <summary>The last split whose moved keys are refused.</summary>
    public int Refused { get; private set; }

    /// <summary>The last split whose offset this lease has read or stored. No later leader takes its moved keys.</summary>
    public int Settled { get; private set; }

    /// <summary>Whether the parent has yet to store a split offset.</summary>
    public bool IsDue => Moved?.Last > Settled;

    private int Number => partition.Partition.Partition;

    /// <summary>Applies the splits that were read with the lease. Call it while no other thread knows the writer.</summary>
    public void Take(Lease lease)
    {
        Invariant.Check(Moved is null && Refused == 0, "A writer takes the splits of its lease before any view.", latch);
        if (lease.Splits is not null)
        {
            Settled = Refused = lease.Splits.Children.TakeWhile(s => s.SplitOffset <= lease.EndOffset).LastOrDefault().Partitions;
            Apply(lease.Splits);
        }
        if (IsDue)
        {
            (_retrying = new(clock)).Add(OfFormerLeader, RetryTime);
        }
    }

    /// <summary>Applies a view of the topic's splits, and takes the lock for that. An older view changes nothing.</summary>
    public void Follow(TopicSplits? splits)
    {
        if (splits is null)
        {
            return;
        }
        lock (partitionLock)
        {
            Apply(splits.LineageOf(Number));
        }
    }

    /// <summary>Takes the lock and the next step of a parent. A mirror takes no step, because its source decides.</summary>
    /// <param name="options">The times.</param>
    /// <param name="end">What to store now. Null while the parent still takes moved keys, or has some that are not in objects.</param>
    public SplitStep Advance(SplitOptions options, out SplitEnd? end)
    {
        end = null;
        lock (partitionLock)
        {
            if (!IsDue || !partition.IsOpen || partition.Gate.IsCopying)
            {
                return SplitStep.None;
            }
            StopAccepting(options);
            if (Refused == Settled)
            {
                return SplitStep.Accepting;
            }
            if (log.TieredEnd < _refusedFrom)
            {
                return SplitStep.Uploading;
            }
            end = new SplitEnd(new HeldLease(partition.Partition, partition.Epoch), Refused, _refusedFrom);
            return SplitStep.Storing;
        }
    }

    /// <summary>Notes that the metadata has an end of <see cref="Advance"/>, and takes the lock for that.</summary>
    public void Settle(in SplitEnd end)
    {
        lock (partitionLock)
        {
            Invariant.Check(end.Lease.Partition == partition.Partition, "A parent settles only its own split offset.", latch);
            Invariant.Check(end.Partitions <= Refused, "A parent refuses moved keys before it stores its split offset.", latch);
            Settled = Math.Max(Settled, end.Partitions);
        }
    }

    /// <summary>Notes that a producer still sends moved keys.</summary>
    public void NoteMovedKey() => _movedKeyAt = clock.GetTimestamp();

    /// <summary>Takes the lock, and makes a parent wait for a producer's retry. Returns whether the parent still takes all moved keys.</summary>
    /// <param name="producerId">The producer, or -1 if it is not idempotent.</param>
    public bool AwaitRetry(long producerId)
    {
        lock (partitionLock)
        {
            (_retrying ??= new(clock)).Add(producerId, RetryTime);
            return Refused == Settled && IsDue;
        }
    }

    /// <summary>Takes the lock, and makes a child refuse a producer's batches until its retry has come through an ancestor.</summary>
    public void AwaitLateBatch(long producerId)
    {
        lock (partitionLock)
        {
            (_late ??= new(clock)).Add(producerId, RetryTime);
        }
    }

    /// <summary>Notes a batch of a producer, or of -1 if it is not idempotent. That ends the wait for its retry.</summary>
    public void NoteBatch(long producerId) => _retrying?.Remove(producerId);

    /// <summary>Notes that an ancestor has passed on records of a producer. More may follow.</summary>
    public void NoteLateBatch(long producerId) => (_late ??= new(clock)).Add(producerId, NextBatchTime);

    /// <summary>Whether older records of a producer may still come through an ancestor.</summary>
    public bool AwaitsLateBatch(long producerId) => _late?.Contains(producerId) == true;

    /// <summary>Notes that a mirror is promoted. It has copied moved keys until now, whenever it has learnt of the splits.</summary>
    public void EndCopying() => _refusedFrom = log.End;

    private void Apply(Lineage splits)
    {
        _isSplit = true;
        if (splits.Own is { } own)
        {
            Invariant.Check(own.Child == Number, "A writer follows the lineage of its own partition.", latch);
            _wasOpened |= own.IsOpen;
            AwaitedParent = _wasOpened ? null : own.Parent;
        }
        foreach (PartitionSplit split in splits.Children)
        {
            if (Moved is null || split.Partitions > Moved.Last)
            {
                Moved = new MovedKeys(Number, splits.Partitioner, Moved?.First ?? split.Partitions, split.Partitions);
                _acceptingSince = _movedKeyAt = clock.GetTimestamp();
            }

            // Another leader may have stored the offset. This writer may lack its last batches, so it must not refuse their retries for ever.
            if (split.IsOpen && split.Partitions > Refused)
            {
                Refuse(split.Partitions);
            }
        }
        Invariant.Check(Settled <= Refused && Refused <= (Moved?.Last ?? 0), "A parent refuses only the keys of splits that it knows.", latch);
    }

    // Begins to refuse the moved keys of the last split, if none has come or been due for a while, or if its time is over.
    private void StopAccepting(SplitOptions options)
    {
        if (Moved is not { } moved || moved.Last <= Refused)
        {
            return;
        }
        bool awaitsRetry = _retrying?.ContainsAny() == true || partition.Refused.AwaitsRetry();
        if (awaitsRetry)
        {
            NoteMovedKey();
        }
        bool isQuiet = clock.GetElapsedTime(_movedKeyAt) >= options.QuietTime;
        if (isQuiet || clock.GetElapsedTime(_acceptingSince) >= options.AcceptTimeMax)
        {
            Refuse(moved.Last);
        }
    }

    private void Refuse(int split)
    {
        Refused = split;
        _refusedFrom = log.End;
    }
}

using System.Runtime.InteropServices;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>The replicated state of a partition: an epoch, and the committed batches that are not in objects. Not safe for concurrent use.</summary>
internal sealed class ReplicaTail(FailureLatch latch) : IReplicaState
{
    private readonly List<(long Index, TailEntry Entry)> _batches = [];
    private long _appliedIndex;
    private long _snapshotIndex;
    private bool _isSnapshotDue;
    private bool _isClosed;

    /// <summary>The epoch whose batches extend the tail.</summary>
    public long Epoch { get; private set; }

    /// <summary>The first offset. The manifest has all below it.</summary>
    public long Start => _batches.Count > 0 ? _batches[0].Entry.Offset : End;

    public long End { get; private set; }

    /// <summary>The batches from an offset on. Empty unless a batch begins there.</summary>
    public List<TailEntry> From(long offset) => [.. _batches.Select(static b => b.Entry).SkipWhile(batch => batch.Offset != offset)];

    /// <summary>The end of the records in a log that ends at an index. Null if that is below the tail.</summary>
    public long? EndAt(long index)
    {
        int count = _batches.Count;
        if (index < _snapshotIndex)
        {
            return null;
        }
        while (count > 0 && _batches[count - 1].Index > index)
        {
            count--;
        }
        return count == _batches.Count ? End : _batches[count].Entry.Offset;
    }

    /// <summary>Applies a copy of an entry, so that a replayed tail needs no <see cref="Close"/>.</summary>
    public void Apply(long index, ReadOnlyMemory<byte> entry) => TryApply(index, TailEntry.Decode(entry.ToArray()));

    /// <summary>Releases the bytes of all present and later batches. Their offsets stay.</summary>
    public void Close()
    {
        _isClosed = true;
        Release(_batches.Count);
    }

    /// <summary>Returns false if the entry is skipped.</summary>
    public bool TryApply(long index, in TailEntry entry)
    {
        Invariant.Check(index > _appliedIndex, "Raft applies each entry once, and in order.", latch);
        _appliedIndex = index;
        switch (entry.Kind)
        {
            // Raft may refuse one batch and accept the next.
            case TailEntryKind.Batch when entry.Epoch == Epoch && entry.Offset == End:
                _batches.Add((index, _isClosed ? entry with { Batch = default } : entry));
                _batches[^1].Entry.Retain();
                End = entry.EndOffset;
                return true;

            // The row of an older epoch may lack records that a later epoch has dropped.
            case TailEntryKind.Open when entry.Epoch > Epoch:
                Epoch = entry.Epoch;
                DropBelow(entry.Offset);
                return true;
            case TailEntryKind.Tiered:
                DropBelow(entry.Offset);
                return true;
            default:
                return false;
        }
    }

    public void Restore(ReadOnlyMemory<byte> snapshot)
    {
        Drop(_batches.Count);
        (_, Epoch, End, _) = TailEntry.Decode(snapshot);
        _isSnapshotDue = false;
    }

    /// <summary>Describes the state just before the first batch, because the log keeps the entries from there on.</summary>
    public bool TryTakeSnapshot(out long index, out ReadOnlyMemory<byte> snapshot)
    {
        (index, long epoch) = _batches.Count > 0 ? (_batches[0].Index - 1, _batches[0].Entry.Epoch) : (_appliedIndex, Epoch);
        Invariant.Check(epoch <= Epoch, "No batch is newer than its tail's epoch.", latch);
        bool isDue = _isSnapshotDue && index > _snapshotIndex;
        snapshot = isDue ? new TailEntry(TailEntryKind.Snapshot, epoch, Start).Encode() : default;
        (_isSnapshotDue, _snapshotIndex) = (false, isDue ? index : _snapshotIndex);
        return isDue;
    }

    private void Release(int count)
    {
        foreach (ref (long Index, TailEntry Entry) batch in CollectionsMarshal.AsSpan(_batches)[..count])
        {
            batch.Entry.Release();
            batch.Entry = batch.Entry with { Batch = default };
        }
    }

    private void Drop(int count)
    {
        Release(count);
        _batches.RemoveRange(0, count);
    }

    private void DropBelow(long tieredEnd)
    {
        int kept = _batches.FindIndex(b => b.Entry.Offset >= tieredEnd);
        Drop(kept < 0 ? _batches.Count : kept);
        if (_batches.Count == 0)
        {
            _batches.Capacity = 0;
        }
        (End, _isSnapshotDue) = (Math.Max(End, tieredEnd), true);
        Invariant.Check(tieredEnd <= Start && Start <= End, "A trimmed tail begins after the objects.", latch);
    }
}

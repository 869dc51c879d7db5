using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Remembers where recent reads have stopped within their slices. The next read then needs neither the object's table nor its index. Objects never
/// change, so a position stays true. Thread-safe.
/// </summary>
internal sealed class ReaderPositions
{
    // Reads share the slots, so that memory is bounded.
    private readonly Stop?[] _stops = new Stop?[1021];

    public void Remember(SegmentRow row, SegmentIndexEntry batch) =>
        Volatile.Write(ref SlotOf(row, batch.OffsetDelta), new Stop(row.ObjectId, row.Position, batch));

    /// <summary>Finds the batch that begins at an offset, if a read has stopped there.</summary>
    public SegmentIndexEntry? Find(SegmentRow row, long offset)
    {
        long delta = offset - row.BaseOffset;
        Stop? stop = Volatile.Read(ref SlotOf(row, delta));
        return stop?.ObjectId == row.ObjectId && stop.SlicePosition == row.Position && stop.Batch.OffsetDelta == delta ? stop.Batch : null;
    }

    private ref Stop? SlotOf(SegmentRow row, long delta) =>
        ref _stops[(ulong)(row.ObjectId.GetHashCode() + row.Position + delta) % (ulong)_stops.Length];

    private sealed record Stop(Guid ObjectId, long SlicePosition, SegmentIndexEntry Batch);
}

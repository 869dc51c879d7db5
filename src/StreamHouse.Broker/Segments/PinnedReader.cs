using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Reads large slices from the page cache, for responses that a socket takes without a copy (ADR 11). It keeps the batches that readers will probably
/// ask for next, verified and pinned. It never waits for a disk. Thread-safe.
/// </summary>
internal sealed class PinnedReader(IObjectStore store, BufferPool pool, BrokerMetrics metrics, TimeProvider clock) : IDisposable
{
    /// <summary>Smaller slices and smaller reads are cheaper to copy.</summary>
    public const int BytesMin = 256 << 10;

    private static readonly TimeSpan PreparedAgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Prepared> _prepared = [];

    // The latest reads, in slots that they share. A reader can overtake its own preparation, whose batches would then stay unused.
    private readonly (Place Place, long Number)[] _reads = new (Place, long)[127];
    private long _readCount;
    private bool _isDisposed;

    /// <summary>The number of reads so far.</summary>
    public long Reads => Volatile.Read(ref _readCount);

    /// <summary>Whether a read from the start of a slice will probably need no block.</summary>
    public bool Covers(SegmentRow row)
    {
        if (!Suits(row))
        {
            return false;
        }
        lock (_lock)
        {
            if (IndexOf(Place.Of(row, default)) >= 0)
            {
                return true;
            }
        }
        using PinnedRange? probe = store.TryPin(row.Key, row.Position, 1);
        return probe is not null;
    }

    /// <summary>Adds whole batches to a response. They are none if the first does not fit.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="start">The place of the first batch.</param>
    /// <param name="bytesMax">Most bytes to add.</param>
    /// <param name="end">The read stops at this offset.</param>
    /// <param name="target">The response.</param>
    /// <returns>The place of the next batch. Null if the caller must read blocks.</returns>
    public SegmentIndexEntry? TryRead(SegmentRow row, SegmentIndexEntry start, int bytesMax, long end, PartitionFetch target)
    {
        if (!Suits(row))
        {
            return null;
        }
        Prepared? prepared = Take(Place.Of(row, start));
        PinnedBatches? batches = prepared?.Batches;
        if (prepared?.Suits(row, bytesMax, end) != true)
        {
            batches?.Range.Dispose();
            batches = PinnedBatches.TryPin(store, row, start, bytesMax) is { } range ? PinnedBatches.TryVerify(range, pool, row, start, bytesMax, end) : null;
        }
        if (batches is null)
        {
            return null;
        }
        if (batches.Bytes == 0 || batches.Range.HasChanged)
        {
            batches.Range.Dispose();
            return batches.Bytes == 0 ? start : null;
        }
        target.Add(batches.Range, batches.Bytes);
        metrics.PageCacheRead(batches.Bytes);
        return batches.Stop;
    }

    /// <summary>Verifies and keeps the batches of a read that will probably follow, if there is room.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="start">The place of the first batch.</param>
    /// <param name="bytesMax">The limit of that read.</param>
    /// <param name="since">The <see cref="Reads"/> when the reader got its last response.</param>
    /// <returns>The place where the prepared batches end. Null if the read will need blocks.</returns>
    public SegmentIndexEntry? TryPrepare(SegmentRow row, SegmentIndexEntry start, int bytesMax, long since)
    {
        var place = Place.Of(row, start);
        if (!Suits(row))
        {
            return null;
        }
        lock (_lock)
        {
            DropOld();
            if (IndexOf(place) is >= 0 and int index)
            {
                return _prepared[index].Batches.Stop;
            }
            if (WasRead(place, since))
            {
                return start;
            }
        }
        if (PinnedBatches.TryPin(store, row, start, bytesMax) is not { } range)
        {
            return null;
        }
        if (range.IsScarce)
        {
            range.Dispose();
            return start;
        }
        if (PinnedBatches.TryVerify(range, pool, row, start, bytesMax, long.MaxValue) is not { } batches)
        {
            return null;
        }
        lock (_lock)
        {
            if (batches.Bytes > 0 && !_isDisposed && !WasRead(place, since) && IndexOf(place) < 0)
            {
                _prepared.Add(new Prepared(place, batches, bytesMax, clock.GetTimestamp()));
                return batches.Stop;
            }
        }
        batches.Range.Dispose();
        return start;
    }

    /// <summary>Drops the batches whose reader has not come.</summary>
    public void DropIdle()
    {
        lock (_lock)
        {
            DropOld();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            DropOld();
        }
    }

    // The batches of a slice by reference get their offsets while they are copied.
    private static bool Suits(SegmentRow row) =>
        row is { ByReference: false, Length: >= BytesMin, Position: >= SegmentLayout.HeaderBytes } && row.Length <= row.ObjectBytes - row.Position;

    private ref (Place Place, long Number) SlotOf(Place place) => ref _reads[(uint)place.GetHashCode() % _reads.Length];

    private bool WasRead(Place place, long since) => SlotOf(place) is var read && read.Place == place && read.Number > since;

    private Prepared? Take(Place place)
    {
        lock (_lock)
        {
            SlotOf(place) = (place, ++_readCount);
            return IndexOf(place) is >= 0 and int index ? RemoveAt(index) : null;
        }
    }

    private int IndexOf(Place place)
    {
        int index = _prepared.Count - 1;
        while (index >= 0 && _prepared[index].Place != place)
        {
            index--;
        }
        return index;
    }

    private Prepared RemoveAt(int index)
    {
        Prepared prepared = _prepared[index];
        _prepared.RemoveAt(index);
        return prepared;
    }

    private void DropOld()
    {
        while (_prepared.Count > 0 && (_isDisposed || clock.GetElapsedTime(_prepared[0].At) > PreparedAgeMax))
        {
            RemoveAt(0).Batches.Range.Dispose();
        }
    }

    private readonly record struct Place(Guid ObjectId, long Position)
    {
        public static Place Of(SegmentRow row, SegmentIndexEntry batch) => new(row.ObjectId, row.Position + batch.Position);
    }

    private readonly record struct Prepared(Place Place, PinnedBatches Batches, int BytesMax, long At)
    {
        /// <summary>Whether a read with these limits would find the same batches.</summary>
        public bool Suits(SegmentRow row, int bytesMax, long end) =>
            Batches.Bytes <= bytesMax && row.BaseOffset + Batches.Stop.OffsetDelta <= end && (bytesMax <= BytesMax || Batches.Stop.Position == row.Length);
    }
}

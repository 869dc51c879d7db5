using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Prepares the next read of a partition while the client processes the last response: it loads blocks and verifies checksums. It never prepares a
/// response, which retention or an election could make stale.
/// </summary>
/// <param name="cache">The cache that loads the blocks.</param>
/// <param name="row">The last slice that was read.</param>
/// <param name="from">The first position read in its object.</param>
/// <param name="stop">Where the read has stopped.</param>
/// <param name="pinned">Null if the reader takes no pinned batches.</param>
internal sealed class NextBlocks(SegmentCache cache, SegmentRow row, long from, SegmentIndexEntry stop, PinnedReader? pinned) : INextRead
{
    private readonly long _pinnedReads = pinned?.Reads ?? 0;
    private ManifestCache? _manifest;
    private long _bytesMax = row.Position + stop.Position - from;
    private int _smallSlicesMax;

    /// <summary>See <see cref="PartitionFetch.IsScattered"/>.</summary>
    public bool IsScattered { get; init; }

    /// <summary>See <see cref="PartitionFetch.TailStart"/>. A fetch that begins there needs no object.</summary>
    public long TailStart { get; init; } = long.MaxValue;

    /// <summary>Whether the last read has needed no block.</summary>
    public bool WasPinned { get; private set; }

    /// <summary>Notes that the last read has needed no block, and what its limit was.</summary>
    public void NotePinned(int bytesMax) => (WasPinned, _bytesMax) = (true, bytesMax);

    /// <summary>Includes the following slices, for a fetch that is like the last one.</summary>
    /// <param name="manifest">Has their rows, if they are cached.</param>
    /// <param name="bytesMax">The last fetch's limit for the partition.</param>
    /// <param name="slices">The most small slices to include.</param>
    public void Follow(ManifestCache manifest, int bytesMax, int slices) =>
        (_manifest, _bytesMax, _smallSlicesMax) = (manifest, bytesMax, IsScattered ? 0 : slices);

    /// <summary>Starts to load the next blocks, but no more than the cache reads ahead.</summary>
    public void Load(int blocksMax = int.MaxValue)
    {
        int blocks = Math.Min(blocksMax, cache.ReadAheadMax);
        cache.ReadAhead(cache.SourceOf(row, IsScattered), row.Position, from, row.Position + stop.Position - 1, row.Position + row.Length, blocks);
        long left = ((long)blocks * cache.BlockBytes) - (row.Length - stop.Position);
        SegmentRow last = row;
        for (int slices = 0; left > 0 && FindAfter(last, slices) is { } next && cache.TryReadAhead(next, left, IsScattered); slices++)
        {
            (last, left) = (next, left - next.Length);
        }
    }

    /// <inheritdoc/>
    public void Begin()
    {
        if (TryPin())
        {
            return;
        }
        if (WasPinned && stop.Position < row.Length)
        {
            cache.TryReadAhead(cache.SourceOf(row, IsScattered), row.Position + stop.Position);
        }
        Load();
        try
        {
            long left = Verify(row, stop, _bytesMax);
            SegmentRow last = row;
            for (int slices = 0; left > 0 && FindAfter(last, slices) is { } next; slices++)
            {
                (last, left) = (next, Verify(next, default, left));
            }
        }
        catch (BrokerException)
        {
            // The next read finds the damage again and reports it.
        }
    }

    // Returns false if the next read needs blocks.
    private bool TryPin()
    {
        (SegmentRow? slice, SegmentIndexEntry start) = stop.Position < row.Length ? (row, stop) : (FindAfter(row, 0), default);
        for (long left = _bytesMax; slice is not null && left > 0; (slice, start) = (FindAfter(slice, 0), default))
        {
            if (pinned?.TryPrepare(slice, start, (int)left, _pinnedReads) is not { } end)
            {
                return false;
            }
            left = end.Position < slice.Length ? 0 : left - (end.Position - start.Position);
        }
        return pinned is not null;
    }

    // A small slice costs a whole block, which pays only if the reader also wants its neighbours.
    private SegmentRow? FindAfter(SegmentRow last, int slices) =>
        last.EndOffset < TailStart && _manifest?.FindCached(last.Partition, last.EndOffset) is { } next
        && (slices < _smallSlicesMax || Math.Min(last.Length, next.Length) >= cache.BlockBytes / 2) ? next : null;

    // Returns the bytes that are left for the next slice.
    private long Verify(SegmentRow slice, SegmentIndexEntry start, long bytes)
    {
        if (start.Position == slice.Length)
        {
            return bytes;
        }
        using SegmentCursor cursor = new(cache, slice, IsScattered);
        cursor.MoveTo(start);
        cursor.VerifyCached(bytes);
        return cursor.IsAtEnd ? bytes - (slice.Length - start.Position) : 0;
    }
}

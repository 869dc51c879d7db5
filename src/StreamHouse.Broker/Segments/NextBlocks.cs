using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>Prepares the next read of a slice while the client processes the last response: it loads blocks and verifies checksums.</summary>
/// <param name="cache">The cache that loads the blocks.</param>
/// <param name="row">The slice.</param>
/// <param name="from">The first position read.</param>
/// <param name="to">The end of the range that was read.</param>
/// <param name="offset">The offset of the batch at <paramref name="to"/>.</param>
internal sealed class NextBlocks(SegmentCache cache, SegmentRow row, long from, long to, long offset) : INextRead
{
    /// <summary>See <see cref="PartitionFetch.IsScattered"/>.</summary>
    public bool IsScattered { get; init; }

    /// <summary>The partition's next slice. Null if it is not known, or too small to read ahead.</summary>
    public SegmentRow? Following { get; set; }

    /// <summary>Starts to load the next blocks.</summary>
    public void Load() => cache.ReadAhead(cache.SourceOf(row, IsScattered), row.Position, from, to - 1, row.Position + row.Length);

    /// <inheritdoc/>
    public void Begin()
    {
        if (cache.IsLocal)
        {
            Load();
        }
        LoadFollowing();
        using SegmentCursor cursor = new(cache, row, IsScattered);
        cursor.MoveTo(new SegmentIndexEntry((uint)(offset - row.BaseOffset), (uint)(to - row.Position), default));
        try
        {
            cursor.VerifyCached(to - from);
        }
        catch (BrokerException)
        {
            // The next read finds the damage again and reports it.
        }
    }

    // Otherwise a reader would wait for the store at the start of each object, and again for its index.
    private void LoadFollowing()
    {
        long ahead = ((long)cache.ReadAheadMax * cache.BlockBytes) - (row.Position + row.Length - to);
        if (ahead <= 0 || Following is not { Position: >= 0 } next || next.Length > next.ObjectBytes - next.Position)
        {
            return;
        }
        var source = SegmentSource.Of(next);
        long at = 0;
        while (at < Math.Min(ahead, next.Length) && cache.TryReadAhead(source, next.Position + at))
        {
            at += cache.BlockBytes;
        }
        cache.TryReadAhead(source, next.ObjectBytes - 1);
    }
}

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
    /// <summary>Starts to load the next blocks.</summary>
    public void Load() => cache.ReadAhead(SegmentSource.Of(row), row.Position, from, to - 1, row.Position + row.Length);

    /// <inheritdoc/>
    public void Begin()
    {
        if (cache.IsLocal)
        {
            Load();
        }
        using SegmentCursor cursor = new(cache, row);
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
}

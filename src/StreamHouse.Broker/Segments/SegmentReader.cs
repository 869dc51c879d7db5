using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Reads slices of objects through the cache. Errors name the object; for damage they also name partition and position. Damage in one slice
/// does not affect others. After <see cref="BrokerErrorCode.DataDamaged"/> the caller must read the manifest again, because retention may have
/// removed the slice in the meantime. Thread-safe.
/// </summary>
public sealed class SegmentReader
{
    // Slices up to this size are scanned from their start, which is cheaper than reading the object's table.
    private const int WalkBytesMax = 2 * SegmentLayout.IndexIntervalBytes;

    private readonly SegmentCache _cache;
    private readonly SegmentTableCache _tables;
    private readonly ReaderPositions _positions = new();
    private readonly BufferPool _pool;
    private readonly int _decompressedBytesMax;

    /// <param name="cache">Supplies the blocks of objects.</param>
    /// <param name="pool">Supplies memory for batches that span blocks.</param>
    /// <param name="options">The cache's options. They limit the memory for tables.</param>
    /// <param name="decompressedBytesMax">Limit for the decompressed size of a batch in searches by time, in bytes.</param>
    public SegmentReader(SegmentCache cache, BufferPool pool, SegmentCacheOptions options, int decompressedBytesMax)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(decompressedBytesMax);
        _cache = cache;
        _pool = pool;
        _decompressedBytesMax = decompressedBytesMax;
        _tables = new SegmentTableCache(cache, options.TableBytesMax);
    }

    /// <summary>Null if all reads use blocks.</summary>
    internal PinnedReader? Pinned { get; init; }

    /// <summary>The least memory that a read from an object needs, however few bytes it returns.</summary>
    internal int BlockBytes => _cache.BlockBytes;

    /// <summary>Starts to load a slice that a reader will need soon.</summary>
    /// <returns>False if there is no room for more such slices.</returns>
    internal bool TryReadAhead(SegmentRow row) => _cache.TryReadAhead(row, bytes: 1, isScattered: false);

    /// <summary>
    /// Adds complete batches to a response, beginning with the one that contains <paramref name="offset"/>. Each piece refers to a cache block, or to
    /// pinned pages. Only batches that were appended by reference are copied. It stops at the slice's end; the caller then reads the next row. If an
    /// error occurs after the first batch, it returns the batches before the error, and the next read reports it.
    /// </summary>
    /// <param name="row">The slice.</param>
    /// <param name="offset">The first offset wanted, within the row's range.</param>
    /// <param name="bytesMax">Most bytes to add.</param>
    /// <param name="wholeFirstBatch">Whether to add the first batch even if it is larger than the limit.</param>
    /// <param name="target">Receives the batches.</param>
    /// <param name="end">The read stops at this offset. A merged slice can reach beyond the high watermark that the reader knows.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> or <see cref="BrokerErrorCode.StorageFailed"/>. Nothing was added.
    /// </exception>
    public async ValueTask<SegmentReadResult> ReadAsync(
        SegmentRow row, long offset, int bytesMax, bool wholeFirstBatch, PartitionFetch target, CancellationToken ct, long end = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(row);
        ArgumentNullException.ThrowIfNull(target);
        ArgumentOutOfRangeException.ThrowIfLessThan(offset, row.BaseOffset);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(offset, row.EndOffset);
        if (TryReadPinned(row, offset, bytesMax, end, target) is { } pinned && (pinned.Bytes > 0 || !wholeFirstBatch))
        {
            return pinned;
        }
        using var cursor = new SegmentCursor(_cache, row, target.IsScattered);
        await MoveToOffsetAsync(cursor, row, offset, ct);
        if (cursor.Head.IsEmpty && target.Bytes == 0 && !await TrySkipEmptyAsync(cursor, end, ct))
        {
            return new SegmentReadResult(0, row.EndOffset);
        }
        long first = cursor.Position;
        if (cursor.Head.Size > bytesMax && !wholeFirstBatch)
        {
            return new SegmentReadResult(0, offset);
        }
        try
        {
            bool more = true;
            while (more)
            {
                while (!TryTake(cursor, first, bytesMax, end, out more))
                {
                    await cursor.HoldAsync(first, ct);
                }
            }
        }
        catch (BrokerException) when (cursor.Position > first)
        {
            // Return the good batches. The next read begins at the damaged one and reports it.
        }
        cursor.Emit(first, target, _pool);
        NextBlocks next = NoteStop(row, first, cursor.Entry, target);
        if (!_cache.IsLocal)
        {
            next.Load();
        }
        return new SegmentReadResult((int)(cursor.Position - first), cursor.Offset);
    }

    /// <summary>Finds the first record at or above an offset whose timestamp is not earlier than the given one.</summary>
    /// <returns>Null if the slice has no such record.</returns>
    /// <exception cref="BrokerException">As in <see cref="ReadAsync"/>.</exception>
    public async ValueTask<OffsetResult?> FindTimestampAsync(SegmentRow row, long timestampMs, long offsetMin, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(row);
        if (row.MaxTimestamp < timestampMs || row.EndOffset <= offsetMin)
        {
            return null;
        }
        using var cursor = new SegmentCursor(_cache, row);
        if (row.Length > WalkBytesMax)
        {
            SegmentIndex index = await GetIndexAsync(row, ct);
            int from = offsetMin > row.BaseOffset ? index.FindOffset(offsetMin - row.BaseOffset) : 0;
            int entry = index.FindTimestamp(timestampMs, from);
            if (entry < 0)
            {
                return null;
            }
            cursor.MoveTo(index[entry]);
        }
        while (!cursor.IsAtEnd)
        {
            await ReadHeadAsync(cursor, ct);

            // The header's largest timestamp may be wrong if the producer set it carelessly. If no record matches, continue with the next batch.
            if (cursor.Head.MaxTimestamp >= timestampMs && cursor.Head.NextOffset > offsetMin
                && await SearchAsync(cursor, timestampMs, offsetMin, ct) is { } found)
            {
                return found;
            }
            cursor.MoveNext();
        }
        return null;
    }

    /// <summary>Finds the first record with the largest timestamp at or above an offset.</summary>
    /// <returns>Null if the slice has no records there.</returns>
    /// <exception cref="BrokerException">As in <see cref="FindTimestampAsync"/>.</exception>
    public async ValueTask<OffsetResult?> FindMaxTimestampAsync(SegmentRow row, long offsetMin, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(row);
        if (row.EndOffset <= offsetMin)
        {
            return null;
        }
        using var cursor = new SegmentCursor(_cache, row);
        long? largest = null;
        SegmentIndexEntry best = default;
        bool whole = offsetMin <= row.BaseOffset;
        if (whole && row.Length > WalkBytesMax)
        {
            SegmentIndex index = await GetIndexAsync(row, ct);
            cursor.MoveTo(index[index.FindMaxTimestamp()]);
        }
        while (!cursor.IsAtEnd)
        {
            await ReadHeadAsync(cursor, ct);
            if (cursor.Head.NextOffset > offsetMin && (largest is null || cursor.Head.MaxTimestamp > largest))
            {
                largest = cursor.Head.MaxTimestamp;
                best = cursor.Entry;
            }
            if (whole && largest >= row.MaxTimestamp)
            {
                break;
            }
            cursor.MoveNext();
        }
        if (largest is null)
        {
            return null;
        }
        cursor.MoveTo(best);
        await ReadHeadAsync(cursor, ct);
        return await SearchAsync(cursor, null, offsetMin, ct);
    }

    /// <summary>Reads the producer state at exactly the slice's end. That of a slice appended by reference is in the metadata instead.</summary>
    /// <exception cref="BrokerException">As in <see cref="ReadAsync"/>.</exception>
    public async ValueTask<ProducerSnapshot> ReadProducerSnapshotAsync(SegmentRow row, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(row);
        SegmentSlice slice = await GetSliceAsync(row, ct);
        return await _tables.ReadSnapshotAsync(SegmentSource.Of(row), slice, ct);
    }

    /// <summary>Reads and verifies an object's table.</summary>
    /// <param name="objectId">The object's id.</param>
    /// <param name="key">The object's key.</param>
    /// <param name="bytes">The object's size.</param>
    /// <exception cref="BrokerException">As in <see cref="ReadAsync"/>.</exception>
    public ValueTask<SegmentTable> ReadTableAsync(Guid objectId, string key, long bytes, CancellationToken ct) =>
        _tables.GetAsync(new SegmentSource(objectId, key, bytes), ct);

    // A reader that begins within a slice needs the index once, which is in a block.
    private SegmentReadResult? TryReadPinned(SegmentRow row, long offset, int bytesMax, long end, PartitionFetch target)
    {
        if (!target.TakesPinned || (offset == row.BaseOffset ? default(SegmentIndexEntry) : _positions.Find(row, offset)) is not { } start
            || Pinned?.TryRead(row, start, bytesMax, end, target) is not { } stop)
        {
            return null;
        }
        if (stop.Position > start.Position)
        {
            NoteStop(row, row.Position + start.Position, stop, target).NotePinned(bytesMax);
        }
        return new SegmentReadResult((int)(stop.Position - start.Position), row.BaseOffset + stop.OffsetDelta);
    }

    private NextBlocks NoteStop(SegmentRow row, long first, SegmentIndexEntry stop, PartitionFetch target)
    {
        if (stop.Position < row.Length && row.Length > WalkBytesMax)
        {
            _positions.Remember(row, stop);
        }
        NextBlocks next = new(_cache, row, first, stop, target.TakesPinned ? Pinned : null) { IsScattered = target.IsScattered, TailStart = target.TailStart };
        target.Next = next;
        return next;
    }

    private async ValueTask MoveToOffsetAsync(SegmentCursor cursor, SegmentRow row, long offset, CancellationToken ct)
    {
        if (_positions.Find(row, offset) is { } stop)
        {
            cursor.MoveTo(stop);
        }
        else if (offset > row.BaseOffset && row.Length > WalkBytesMax)
        {
            SegmentIndex index = await GetIndexAsync(row, ct);
            cursor.MoveTo(index[index.FindOffset(offset - row.BaseOffset)]);
        }
        while (!TrySkipTo(cursor, offset))
        {
            await cursor.HoldAsync(cursor.Position, ct);
        }
    }

    // Some clients make no progress with a response that has no record. So a response does not begin with the empty batches of compaction.
    // Returns false at the end of the slice.
    private static async ValueTask<bool> TrySkipEmptyAsync(SegmentCursor cursor, long end, CancellationToken ct)
    {
        while (cursor.Head.IsEmpty && cursor.Head.NextOffset < end)
        {
            // A damaged count must not hide records.
            while (!cursor.TryVerify())
            {
                await cursor.HoldAsync(cursor.Position, ct);
            }
            cursor.MoveNext();
            if (cursor.IsAtEnd)
            {
                return false;
            }
            await ReadHeadAsync(cursor, ct);
        }
        return true;
    }

    private static bool TrySkipTo(SegmentCursor cursor, long offset)
    {
        while (cursor.TryReadHead())
        {
            if (cursor.Head.NextOffset > offset)
            {
                return true;
            }
            cursor.MoveNext();
        }
        return false;
    }

    // Returns true when done, with `more` false. Returns false if the caller must load a block first.
    private static bool TryTake(SegmentCursor cursor, long first, int bytesMax, long end, out bool more)
    {
        more = !cursor.TryTakeRest(first + bytesMax, end);
        while (!cursor.IsAtEnd)
        {
            if (!cursor.TryReadHead())
            {
                return false;
            }
            if (cursor.Position > first && (cursor.Offset >= end || cursor.Position - first + cursor.Head.Size > bytesMax))
            {
                break;
            }
            if (!cursor.TryVerify())
            {
                return false;
            }
            cursor.Take();
        }
        more = false;
        return true;
    }

    private static async ValueTask ReadHeadAsync(SegmentCursor cursor, CancellationToken ct)
    {
        while (!cursor.TryReadHead())
        {
            await cursor.HoldAsync(cursor.Position, ct);
        }
    }

    private async ValueTask<OffsetResult?> SearchAsync(SegmentCursor cursor, long? timestampMs, long offsetMin, CancellationToken ct)
    {
        while (!cursor.TryVerify())
        {
            await cursor.HoldAsync(cursor.Position, ct);
        }
        return BatchTimestampSearch.Find(cursor, _pool, _decompressedBytesMax, timestampMs, offsetMin);
    }

    private async ValueTask<SegmentSlice> GetSliceAsync(SegmentRow row, CancellationToken ct)
    {
        SegmentSource source = SegmentSource.Of(row);
        SegmentTable table = await _tables.GetAsync(source, ct);
        SegmentSlice? slice = table.Find(row.Partition, row.Position);
        long shift = row.ByReference ? row.BaseOffset : 0;
        if (slice is null || slice.Position != row.Position || slice.Length != row.Length
            || slice.BaseOffset + shift != row.BaseOffset || slice.EndOffset + shift != row.EndOffset)
        {
            throw source.Damaged(
                $"Its table does not match the manifest for partition {row.Partition}, offsets {row.BaseOffset} to {row.EndOffset}.");
        }
        return slice;
    }

    private async ValueTask<SegmentIndex> GetIndexAsync(SegmentRow row, CancellationToken ct) =>
        await _tables.GetIndexAsync(SegmentSource.Of(row), await GetSliceAsync(row, ct), ct);
}

using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>
/// Collects the kept batches of consecutive slices. An empty batch stands for each range of removed batches. So the batches of a slice still cover
/// all its offsets, and the format of objects does not change. Not thread-safe.
/// </summary>
internal sealed class CompactedSlice(TopicConfig config, CompactionServices services) : IDisposable
{
    private const int PieceBytes = 256 << 10;

    // The commit holds the lease row, so it must be short.
    private const int RowsMax = 1000;

    // Retention removes whole slices. So a slice covers at most a tenth of what the topic retains.
    private const int RetentionShares = 10;

    // The copy of a slice may have this multiple of its length, plus the size of one decompressed batch.
    private const int GrowthMax = 2;

    private readonly List<BufferSlice> _pieces = [];
    private readonly List<CompactionSlice> _replaced = [];
    private Tally _tally;
    private (Tally Tally, int Pieces, int LastPieceBytes) _beforeLast;
    private long? _lastTombstonesSinceMs;

    /// <summary>The slices that this one replaces.</summary>
    public IReadOnlyList<CompactionSlice> Replaced => _replaced;

    /// <summary>Whether this slice has changes or joins several slices.</summary>
    public bool IsWorthStoring => _tally.Changes > 0 || _replaced.Count > 1;

    /// <summary>Whether the slice that was added last has changed.</summary>
    public bool HasLastChanged => _tally.Changes > _beforeLast.Tally.Changes;

    /// <summary>The number of removed records.</summary>
    public long Removed => _tally.Removed;

    /// <summary>See <see cref="CompactionSlice.TombstonesSinceMs"/>.</summary>
    public long? TombstonesSinceMs => _tally.TombstonesSinceMs;

    /// <summary>How the records are compressed.</summary>
    public SliceCompression Compression =>
        new(_tally.CodecBits == 0 ? 1 << (int)CompressionCodec.None : _tally.CodecBits, _tally.UncompressedBytes);

    /// <summary>Whether another slice can be added to this one.</summary>
    public bool CanTake(CompactionSlice slice)
    {
        if (_replaced.Count == 0)
        {
            return true;
        }
        (SegmentRow first, SegmentRow row) = (_replaced[0].Row, slice.Row);
        long bytesMax = RetentionPolicy.BytesMax(config);

        // The lease row and later slices refer to a slice with producer state by its base offset. So it keeps its range.
        return !slice.HasProducerState && !_replaced[0].HasProducerState
            && row.BaseOffset == _replaced[^1].Row.EndOffset && row.EndOffset - first.BaseOffset <= int.MaxValue
            && _replaced.Count < RowsMax && _tally.Bytes < services.Sizes.OwnObjectBytes
            && (bytesMax < 0 || (_tally.Bytes + row.Length) * RetentionShares <= bytesMax)
            && ExpireTogether(first, row);
    }

    /// <summary>Begins the next slice. Its batches follow.</summary>
    public void Begin(CompactionSlice slice)
    {
        if (_replaced.Count == 0)
        {
            _tally.NextOffset = slice.Row.BaseOffset;
        }
        _beforeLast = (_tally, _pieces.Count, _pieces.Count == 0 ? 0 : _pieces[^1].Length);
        _lastTombstonesSinceMs = null;
        _replaced.Add(slice);
    }

    /// <summary>Adds a batch that stays.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="uncompressedBytes">Its size without compression.</param>
    /// <param name="tombstonesSinceMs">When its tombstones were first compacted. Null if none waits for removal.</param>
    /// <param name="isChanged">Whether it differs from the stored batch.</param>
    /// <param name="removed">The number of records that it has lost.</param>
    /// <exception cref="IOException">The slice has grown too much.</exception>
    public void Add(in RecordBatchView batch, int uncompressedBytes, long? tombstonesSinceMs, bool isChanged, int removed)
    {
        // A producer can send records that it compresses far better than the server does. All copies of a slice are in memory together.
        SegmentRow row = _replaced[^1].Row;
        if (_tally.Bytes - _beforeLast.Tally.Bytes > (GrowthMax * row.Length) + services.DecompressedBytesMax)
        {
            throw new IOException(
                $"The batches at offsets {row.BaseOffset} to {row.EndOffset - 1} get much larger when they are compressed again. "
                + "Give the topic their codec as compression.type, and a higher level.");
        }
        FillGap(batch.BaseOffset);
        batch.Bytes.CopyTo(Reserve(batch.Bytes.Length));
        _tally.NextOffset = batch.NextOffset;
        _tally.CodecBits |= 1 << (int)batch.Codec;
        _tally.UncompressedBytes += uncompressedBytes;
        _tally.Removed += removed;
        _tally.Changes += isChanged ? 1 : 0;
        _lastTombstonesSinceMs = Earlier(_lastTombstonesSinceMs, tombstonesSinceMs);
    }

    /// <summary>Leaves out a batch.</summary>
    public void Skip(in RecordBatchView batch)
    {
        _tally.GapEpoch = batch.PartitionLeaderEpoch;
        _tally.Removed += batch.RecordCount;
        _tally.Changes += batch.RecordCount > 0 ? 1 : 0;
    }

    /// <summary>Ends the slice that <see cref="Begin"/> started.</summary>
    public void End()
    {
        // A wrong time in the manifest would start passes that find nothing to do.
        _tally.Changes += _lastTombstonesSinceMs == _replaced[^1].TombstonesSinceMs ? 0 : 1;
        _tally.TombstonesSinceMs = Earlier(_tally.TombstonesSinceMs, _lastTombstonesSinceMs);
    }

    /// <summary>Removes the slice that was added last.</summary>
    public void RemoveLast()
    {
        _replaced.RemoveAt(_replaced.Count - 1);
        _tally = _beforeLast.Tally;
        ReleasePieces(_beforeLast.Pieces);
        if (_pieces.Count > 0)
        {
            _pieces[^1] = new BufferSlice(_pieces[^1].Owner, 0, _beforeLast.LastPieceBytes);
        }
    }

    /// <summary>Returns the batches for all offsets of the replaced slices. They are valid until <see cref="Dispose"/>.</summary>
    public IReadOnlyList<BufferSlice> Finish()
    {
        FillGap(_replaced[^1].Row.EndOffset);
        return _pieces;
    }

    /// <summary>Removes everything. The instance can be used again.</summary>
    public void Dispose()
    {
        ReleasePieces(0);
        _replaced.Clear();
        _tally = default;
    }

    private static long? Earlier(long? a, long? b) => a is null || b < a ? b : a;

    // The periods are fixed. Otherwise each pass would join younger records to a slice, and the slice would never expire.
    private bool ExpireTogether(SegmentRow first, SegmentRow row)
    {
        long ageMax = RetentionPolicy.AgeMax(config);
        long period = Math.Max(1, ageMax / RetentionShares);
        return ageMax < 0 || (first.CommittedAt.ToUnixTimeMilliseconds() / period == row.CommittedAt.ToUnixTimeMilliseconds() / period
            && (first.MaxTimestamp < 0 && first.Records > 0) == (row.MaxTimestamp < 0 && row.Records > 0));
    }

    private void FillGap(long end)
    {
        while (_tally.NextOffset < end)
        {
            int offsets = (int)Math.Min(end - _tally.NextOffset, int.MaxValue);
            RecordBatchRewriter.WriteEmpty(Reserve(RecordBatchLayout.Records), _tally.NextOffset, offsets, _tally.GapEpoch);
            _tally.NextOffset += offsets;
            _tally.UncompressedBytes += RecordBatchLayout.Records;
        }
    }

    private Span<byte> Reserve(int bytes)
    {
        if (_pieces.Count == 0 || bytes > _pieces[^1].Owner.Capacity - _pieces[^1].Length)
        {
            _pieces.Add(new BufferSlice(services.Merging.Buffers.Rent(Math.Max(bytes, PieceBytes)), 0, 0));
        }
        BufferSlice last = _pieces[^1];
        _pieces[^1] = new BufferSlice(last.Owner, 0, last.Length + bytes);
        _tally.Bytes += bytes;
        return last.Owner.Span.Slice(last.Length, bytes);
    }

    private void ReleasePieces(int kept)
    {
        for (int i = kept; i < _pieces.Count; i++)
        {
            _pieces[i].Owner.Release();
        }
        _pieces.RemoveRange(kept, _pieces.Count - kept);
    }

    private record struct Tally(
        long NextOffset, int GapEpoch, long Bytes, long UncompressedBytes, int CodecBits, long Removed, long Changes, long? TombstonesSinceMs);
}

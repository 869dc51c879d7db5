using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>Consecutive batches of a slice that are verified and pinned in the page cache. There may be none, if the first is too large.</summary>
/// <param name="Range">Begins with the batches. The owner of this object disposes it.</param>
/// <param name="Bytes">The size of the batches.</param>
/// <param name="Stop">The place of the batch that follows.</param>
internal sealed record PinnedBatches(PinnedRange Range, int Bytes, SegmentIndexEntry Stop)
{
    // The checksum reads the window while it is still in the processor's cache.
    private const int WindowBytes = 128 << 10;

    /// <summary>Pins the bytes of a read. Returns null if they must be read through blocks.</summary>
    public static PinnedRange? TryPin(IObjectStore store, SegmentRow row, SegmentIndexEntry start, int bytesMax) =>
        LengthOf(row, start, bytesMax) is >= RecordBatchLayout.Records and int length ? store.TryPin(row.Key, row.Position + start.Position, length) : null;

    /// <summary>Verifies the whole batches in a range of <see cref="TryPin"/>, and takes it over.</summary>
    /// <returns>Null if they must be read through blocks. That path also reports damage.</returns>
    public static PinnedBatches? TryVerify(PinnedRange range, BufferPool pool, SegmentRow row, SegmentIndexEntry start, int bytesMax, long end)
    {
        int length = LengthOf(row, start, bytesMax);
        SharedBuffer buffer = pool.Rent(WindowBytes);
        PinnedBatches? batches = Verify(new Window(range, length, buffer.Span), row, start, Math.Min(length, bytesMax), end);
        buffer.Release();
        if (batches is null)
        {
            range.Dispose();
        }
        return batches;
    }

    private static int LengthOf(SegmentRow row, SegmentIndexEntry start, int bytesMax) =>
        (int)Math.Min(row.Length - start.Position, Math.Max(bytesMax, RecordBatchLayout.Records));

    private static PinnedBatches? Verify(Window window, SegmentRow row, SegmentIndexEntry start, int bytesMax, long end)
    {
        (int at, long offset) = (0, row.BaseOffset + start.OffsetDelta);
        while (at + RecordBatchLayout.Records <= bytesMax && offset < end)
        {
            ReadOnlySpan<byte> bytes = window.Read(at, RecordBatchLayout.Records);
            if (bytes.IsEmpty || !BatchHead.TryRead(bytes, default, out BatchHead head) || !head.Matches(row, offset, row.Length - start.Position - at))
            {
                return null;
            }

            // A response must not begin with an empty batch, and the front end reads the headers of transactional ones.
            if ((at == 0 && head.IsEmpty) || new RecordBatchView(bytes).IsTransactional)
            {
                return null;
            }
            if (head.Size > bytesMax - at)
            {
                break;
            }
            if (window.ComputeCrc(at + RecordBatchLayout.Attributes, at + head.Size) != head.Crc)
            {
                return null;
            }
            (at, offset) = (at + head.Size, head.NextOffset);
        }
        return new PinnedBatches(window.Range, at, new SegmentIndexEntry((uint)(offset - row.BaseOffset), start.Position + (uint)at, default));
    }

    /// <summary>A copy of a part of the range, which moves forwards.</summary>
    private ref struct Window(PinnedRange range, int length, Span<byte> buffer)
    {
        private readonly Span<byte> _buffer = buffer;
        private int _start;
        private int _end;

        public readonly PinnedRange Range => range;

        /// <summary>Returns at least some bytes from a position on, or none if the file was cut.</summary>
        public ReadOnlySpan<byte> Read(int position, int bytesMin)
        {
            if (position + bytesMin > _end)
            {
                (_start, _end) = (position, (int)Math.Min(length, (long)position + _buffer.Length));
                if (!range.TryRead(position, _buffer[..(_end - _start)]))
                {
                    return default;
                }
            }
            return _buffer[(position - _start)..(_end - _start)];
        }

        /// <summary>Returns null if the file was cut.</summary>
        public uint? ComputeCrc(int from, int to)
        {
            uint crc = 0;
            while (from < to)
            {
                ReadOnlySpan<byte> piece = Read(from, 1);
                if (piece.IsEmpty)
                {
                    return null;
                }
                piece = piece[..Math.Min(piece.Length, to - from)];
                (crc, from) = (Crc32C.Append(crc, piece), from + piece.Length);
            }
            return crc;
        }
    }
}

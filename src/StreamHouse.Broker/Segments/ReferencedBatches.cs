using System.Buffers.Binary;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Fills in offsets and epoch for one read of a slice that was appended by reference. It writes into copies, because other readers share the cached
/// blocks.
/// </summary>
internal sealed class ReferencedBatches(SegmentRow row)
{
    // Base offset, length and leader epoch.
    private const int PrefixBytes = RecordBatchLayout.PartitionLeaderEpoch + sizeof(int);

    private readonly Queue<(long Position, BatchHead Head)> _batches = new();

    /// <summary>Returns a stored header as readers see it.</summary>
    public BatchHead Shift(in BatchHead stored) => stored with
    {
        BaseOffset = stored.BaseOffset + row.BaseOffset, NextOffset = stored.NextOffset + row.BaseOffset, LeaderEpoch = (int)row.Epoch,
    };

    /// <summary>Notes the next batch of the read, with its shifted header.</summary>
    public void Add(long position, in BatchHead head) => _batches.Enqueue((position, head));

    /// <summary>Copies the next piece of the read. A header may continue in the piece after it. The caller owns the copy.</summary>
    /// <param name="piece">The stored bytes.</param>
    /// <param name="start">Their position in the object.</param>
    /// <param name="pool">Supplies the memory.</param>
    public BufferSlice Copy(ReadOnlySpan<byte> piece, long start, BufferPool pool)
    {
        BufferSlice copy = new(pool.Rent(piece.Length), 0, piece.Length);
        piece.CopyTo(copy.Span);
        long end = start + piece.Length;
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        while (_batches.TryPeek(out (long Position, BatchHead Head) batch) && batch.Position < end)
        {
            BinaryPrimitives.WriteInt64BigEndian(prefix[RecordBatchLayout.BaseOffset..], batch.Head.BaseOffset);
            BinaryPrimitives.WriteInt32BigEndian(prefix[RecordBatchLayout.BatchLength..], batch.Head.Size - RecordBatchLayout.LengthPrefixBytes);
            BinaryPrimitives.WriteInt32BigEndian(prefix[RecordBatchLayout.PartitionLeaderEpoch..], batch.Head.LeaderEpoch);
            int from = (int)Math.Max(0, start - batch.Position);
            int to = (int)Math.Min(PrefixBytes, end - batch.Position);
            prefix[from..to].CopyTo(copy.Span[(int)(batch.Position + from - start)..]);
            if (to < PrefixBytes)
            {
                break;
            }
            _batches.Dequeue();
        }
        return copy;
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Records;

namespace StreamHouse.Broker.Reclaiming;

/// <summary>Replaces the batches below the log start by empty ones, as compaction does. So a slice keeps its offsets and its producer state.</summary>
internal static class SliceTrim
{
    /// <summary>A slice has up to 2^32 offsets, and a batch fewer than 2^31.</summary>
    private const int EmptyBytesMax = 3 * RecordBatchLayout.Records;

    /// <summary>Whether the slice stays only for its producer state. Its batches need not be read then.</summary>
    public static bool IsExpired(LiveSlice slice) => slice.Row.EndOffset <= slice.LogStartOffset;

    public static long BytesToRead(LiveSlice slice) => IsExpired(slice) ? EmptyBytesMax : slice.Row.Length;

    /// <summary>Returns the end of <paramref name="batches"/> that the new slice consists of.</summary>
    /// <param name="batches">The verified batches, or only memory if the slice has expired. They are changed in place.</param>
    public static BufferSlice Apply(LiveSlice slice, BufferSlice batches)
    {
        (int start, long end, int epoch) = IsExpired(slice)
            ? (batches.Length, slice.Row.EndOffset, (int)slice.Row.Epoch)
            : FindDeleted(slice, batches.Span);
        while (end > slice.Row.BaseOffset)
        {
            int offsets = (int)Math.Min(end - slice.Row.BaseOffset, int.MaxValue);
            (start, end) = (start - RecordBatchLayout.Records, end - offsets);
            RecordBatchRewriter.WriteEmpty(batches.Span[start..], end, offsets, epoch);
        }
        return batches.Slice(start, batches.Length - start);
    }

    private static (int Bytes, long EndOffset, int Epoch) FindDeleted(LiveSlice slice, ReadOnlySpan<byte> batches)
    {
        (int, long, int) deleted = (0, slice.Row.BaseOffset, 0);
        RecordBatchWalker walker = new(batches);
        while (walker.Read() && walker.Current.NextOffset <= slice.LogStartOffset)
        {
            deleted = (walker.NextPosition, walker.Current.NextOffset, walker.Current.PartitionLeaderEpoch);
        }
        return deleted;
    }
}

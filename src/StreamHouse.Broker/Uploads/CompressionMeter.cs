using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Uploads;

/// <summary>Measures what compression saves in a slice.</summary>
internal static class CompressionMeter
{
    /// <summary>
    /// Measures a slice. The append has measured its batches already. Only batches that were recovered from the node log are decompressed for this.
    /// </summary>
    /// <returns>Null if a recovered batch exceeds <paramref name="decompressedBytesMax"/>.</returns>
    public static SliceCompression? Measure(SealedSlice slice, int decompressedBytesMax)
    {
        int codecBits = 0;
        foreach (BufferSlice batch in slice.Batches)
        {
            codecBits |= 1 << (int)new RecordBatchView(batch.Span).Codec;
        }
        long? bytes = slice.UncompressedBytes ?? Decompress(slice.Batches, decompressedBytesMax);
        return bytes is { } known ? new SliceCompression(codecBits, known) : null;
    }

    private static long? Decompress(IReadOnlyList<BufferSlice> batches, int decompressedBytesMax)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
        long bytes = 0;
        foreach (BufferSlice batch in batches)
        {
            if (reader.TryOpen(batch.Span, out RecordReader records) != RecordBatchError.None)
            {
                return null;
            }
            bytes += RecordBatchLayout.Records + records.PayloadBytes;
        }
        return bytes;
    }
}

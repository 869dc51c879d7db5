using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>The batches of a fetch without markers and aborted transactions. They stay in the fetch's buffers.</summary>
/// <param name="Slices">The batches that remain, in order.</param>
/// <param name="Filler">
/// If the last fetched batches were left out: a batch without records that ends where they end. It moves the position of a client that knows nothing
/// of transactions. Otherwise empty.
/// </param>
/// <param name="NextOffset">The offset after the last fetched batch.</param>
internal readonly record struct CommittedBatches(IReadOnlyList<BufferSlice> Slices, byte[] Filler, long NextOffset)
{
    /// <summary>No batches.</summary>
    public static CommittedBatches None { get; } = new([], [], -1);

    /// <summary>Walks the headers of the fetched batches. A header may span several slices.</summary>
    /// <param name="fetch">The fetched partition.</param>
    /// <param name="offset">The requested offset. It is the next offset if no batch was read.</param>
    public static CommittedBatches Of(PartitionFetch fetch, long offset)
    {
        Span<byte> joined = stackalloc byte[RecordBatchLayout.Records];
        AbortedFilter filter = new(fetch.Aborted);
        SliceCursor cursor = new(fetch.Slices);
        List<BufferSlice>? kept = null;
        bool isHidden = false;
        long next = offset;
        for (long at = 0; at + RecordBatchLayout.Records <= fetch.Bytes;)
        {
            RecordBatchView batch = new(cursor.Peek(joined));
            if (batch.SizeBytes < RecordBatchLayout.Records || batch.SizeBytes > fetch.Bytes - at)
            {
                throw new InvalidDataException($"The broker returned a batch of {batch.SizeBytes} bytes, with {fetch.Bytes - at} bytes left.");
            }
            isHidden = filter.Hides(batch);
            if (isHidden && kept is null)
            {
                SliceCursor start = new(fetch.Slices);
                start.Advance(at, kept = []);
            }
            next = batch.NextOffset;
            at += batch.SizeBytes;
            cursor.Advance(batch.SizeBytes, isHidden ? null : kept);
        }
        return new CommittedBatches(kept ?? fetch.Slices, isHidden ? FillerAt(next - 1) : [], next);
    }

    private static byte[] FillerAt(long offset)
    {
        byte[] batch = new byte[RecordBatchLayout.Records];
        RecordBatchRewriter.WriteEmpty(batch, offset, offsets: 1, leaderEpoch: -1);
        return batch;
    }
}

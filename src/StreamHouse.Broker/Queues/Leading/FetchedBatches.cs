using System.Buffers;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Gets one batch of the log. Markers and aborted batches are hidden. Returns whether it wants the next.</summary>
internal delegate bool BatchVisitor(ReadOnlySpan<byte> batch, bool isHidden);

/// <summary>Shows each batch of a fetch in one piece.</summary>
internal static class FetchedBatches
{
    /// <summary>Returns the visitor's last answer.</summary>
    public static bool Walk(PartitionFetch fetch, BatchVisitor visit)
    {
        SliceCursor cursor = new(fetch.Slices);
        AbortedFilter aborted = new(fetch.Aborted);
        Span<byte> header = stackalloc byte[RecordBatchLayout.Records];
        bool wantsMore = true;
        for (int left = fetch.Bytes; left > 0 && wantsMore;)
        {
            ReadOnlySpan<byte> batch = cursor.Peek(header);
            int size = (int)new RecordBatchView(batch).SizeBytes;
            byte[]? joined = batch.Length < size ? ArrayPool<byte>.Shared.Rent(size) : null;
            batch = joined is null ? batch[..size] : cursor.Peek(joined.AsSpan(0, size));
            wantsMore = visit(batch, aborted.Hides(new RecordBatchView(batch)));
            if (joined is not null)
            {
                ArrayPool<byte>.Shared.Return(joined);
            }
            cursor.Advance(size, kept: null);
            left -= size;
        }

        return wantsMore;
    }
}

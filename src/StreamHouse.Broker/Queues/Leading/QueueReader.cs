using System.Buffers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Threading;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Gets one batch of the log. Markers and aborted batches are hidden. Returns whether it wants the next.</summary>
internal delegate bool BatchVisitor(ReadOnlySpan<byte> batch, bool isHidden);

/// <summary>Reads the batches of a queue through the fetch path.</summary>
internal sealed class QueueReader(IPartitions led, DecodedBatches decoded, CancellationToken stopping)
{
    /// <summary>An event loop copies and decodes no more than this.</summary>
    public const int ShortBytesMax = 64 << 10;

    public DecodedBatches Decoded => decoded;

    /// <summary>Visits at least one batch, unless the log's start has passed the offset meanwhile.</summary>
    /// <exception cref="BrokerException">The read has failed.</exception>
    public async ValueTask ReadAsync(QueuePartition queue, long offset, int bytes, IsolationLevel isolation, BatchVisitor visit)
    {
        FetchRequest request = new([new FetchPartition(queue.Writer.Partition, offset, bytes)], 0, bytes, TimeSpan.Zero) { Isolation = isolation };
        try
        {
            using FetchResult result = await led.FetchAsync(request, stopping);
            PartitionFetch fetch = result.Partitions[0];
            if (fetch.Bytes == 0 && offset >= queue.Writer.Describe().LogStartOffset)
            {
                throw fetch.Error is BrokerErrorCode.None or BrokerErrorCode.OffsetOutOfRange
                    ? new BrokerException(BrokerErrorCode.Overloaded, $"Offset {offset} of {queue.Writer.Name} cannot be read now. Retry.")
                    : new BrokerException(fetch.Error, fetch.Message!);
            }
            if (SharedThread.IsCurrent && (fetch.Bytes > ShortBytesMax || !Walk(fetch, IsPlain)))
            {
                await SharedThread.LeaveAsync();
            }

            Walk(fetch, visit);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw QueuePartition.Superseded();
        }
    }

    private static bool IsPlain(ReadOnlySpan<byte> batch, bool isHidden) => new RecordBatchView(batch).Codec == CompressionCodec.None;

    // Returns the visitor's last answer.
    private static bool Walk(PartitionFetch fetch, BatchVisitor visit)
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

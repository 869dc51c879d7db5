using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Reads the batches of a queue through the fetch path.</summary>
internal sealed class QueueReader(IPartitions led, DecodedBatches decoded, LetterCopies letters, CancellationToken stopping)
{
    /// <summary>An event loop copies and decodes no more than this.</summary>
    public const int ShortBytesMax = 64 << 10;

    public DecodedBatches Decoded => decoded;

    /// <summary>Has the records that the log has lost.</summary>
    public LetterCopies Letters => letters;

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
            if (CurrentWork.MustBeShort && (fetch.Bytes > ShortBytesMax || !FetchedBatches.Walk(fetch, IsPlain)))
            {
                await CurrentWork.MayBeLongAsync();
            }

            FetchedBatches.Walk(fetch, visit);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw QueuePartition.Superseded();
        }
    }

    private static bool IsPlain(ReadOnlySpan<byte> batch, bool isHidden) => new RecordBatchView(batch).Codec == CompressionCodec.None;
}

using System.Runtime.InteropServices;
using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// Decodes batches, and keeps the newest large ones. Otherwise each take of one record would read and decode its whole batch. Thread-safe.
/// </summary>
internal sealed class DecodedBatches(int decompressedBytesMax)
{
    private const long BytesMax = 32 << 20;
    private const int BatchesMax = 1024;
    private const int RecordsMin = 16;

    private readonly Lock _lock = new();

    // The offsets are repeated here, so that a search touches no other memory.
    private readonly List<(long First, long End, QueuePartition Queue, DecodedBatch Batch)> _kept = [];
    private long _bytes;

    public DecodedBatch? Find(QueuePartition queue, long offset)
    {
        lock (_lock)
        {
            ReadOnlySpan<(long First, long End, QueuePartition Queue, DecodedBatch Batch)> kept = CollectionsMarshal.AsSpan(_kept);
            for (int i = kept.Length - 1; i >= 0; i--)
            {
                if ((ulong)(offset - kept[i].First) < (ulong)(kept[i].End - kept[i].First) && kept[i].Queue == queue)
                {
                    return kept[i].Batch;
                }
            }
            return null;
        }
    }

    /// <summary>Returns null for a batch that cannot be decoded.</summary>
    /// <exception cref="BrokerException">The batch is too large for the memory that is free now.</exception>
    public DecodedBatch? Decode(QueuePartition queue, ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Decode(queue, bytes, ServerReaders.LimitOfLogs(decompressedBytesMax));
        }
        catch (OutOfMemoryException e)
        {
            // A batch from a server with more memory needs two large arrays here. Nothing has changed yet.
            throw new BrokerException(
                BrokerErrorCode.Overloaded, "The memory for a large batch is in use (Broker:DecompressedBatchBytesMax). Try again shortly.", e);
        }
    }

    /// <summary>Also returns null for a batch that only a server with more memory accepts. For callers that can do without its records.</summary>
    public DecodedBatch? DecodeIfSmall(QueuePartition queue, ReadOnlySpan<byte> bytes) => Decode(queue, bytes, decompressedBytesMax);

    /// <summary>Frees the memory. Takes then also see what compaction has removed.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _kept.Clear();
            _bytes = 0;
        }
    }

    private DecodedBatch? Decode(QueuePartition queue, ReadOnlySpan<byte> bytes, int bytesMax)
    {
        RecordBatchView view = new(bytes);
        if (view.RecordCount >= RecordsMin && Find(queue, view.BaseOffset) is { } known && new RecordBatchView(known.Original).Crc == view.Crc)
        {
            return known;
        }
        try
        {
            DecodedBatch batch = new(bytes, bytesMax);

            // A server with more memory may have accepted a batch that is too large to stay here.
            if (batch.Count >= RecordsMin && batch.Bytes <= Math.Max(BytesMax, 2L * decompressedBytesMax))
            {
                Keep(queue, batch);
            }
            return batch;
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    private void Keep(QueuePartition queue, DecodedBatch batch)
    {
        lock (_lock)
        {
            _kept.Add((batch.First, batch.End, queue, batch));
            _bytes += batch.Bytes;
            while (_kept.Count > BatchesMax || (_bytes > BytesMax && _kept.Count > 1))
            {
                _bytes -= _kept[0].Batch.Bytes;
                _kept.RemoveAt(0);
            }
        }
    }
}

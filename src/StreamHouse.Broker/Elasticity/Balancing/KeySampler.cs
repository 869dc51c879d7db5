using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>Reads some of a partition's new batches, after they were appended. So appends do no work for it.</summary>
internal sealed class KeySampler(TieredReader tiered, TimeProvider clock)
{
    private const int BatchesMax = 512;
    private const int StoredBytesMax = 1 << 20;
    private const int DecompressedBytesMax = 16 << 20;

    /// <summary>Adds one sample of the records from an offset on.</summary>
    /// <param name="limit">Ends a read from objects. The sample is then empty.</param>
    public async Task SampleAsync(PartitionWriter writer, long from, KeyCounts counts, CancellationToken limit)
    {
        if (!TrySampleTail(writer, from, counts))
        {
            try
            {
                await SampleObjectsAsync(writer, from, counts, limit);
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or BrokerException)
            {
                // The share keeps its last value.
            }
        }
        counts.EndSample();
    }

    private static bool TrySampleTail(PartitionWriter writer, long from, KeyCounts counts)
    {
        List<BufferSlice> batches = writer.RetainSample(from, BatchesMax);
        try
        {
            using RecordBatchReader reader = ServerReaders.UpTo(DecompressedBytesMax);
            _ = batches.TrueForAll(batch => counts.Add(batch.Span, reader));
            return batches.Count > 0;
        }
        finally
        {
            batches.ForEach(static batch => batch.Owner.Release());
        }
    }

    private static void Count(PartitionFetch fetch, KeyCounts counts)
    {
        using FetchedBytes bytes = new(fetch);
        using RecordBatchReader reader = ServerReaders.UpTo(DecompressedBytesMax);
        foreach (RecordBatchView batch in new RecordBatchWalker(bytes.Memory.Span))
        {
            if (!counts.Add(batch.Bytes, reader))
            {
                return;
            }
        }
    }

    // Batches that were appended by reference never enter the tail, and others may have left it.
    private async Task SampleObjectsAsync(PartitionWriter writer, long from, KeyCounts counts, CancellationToken limit)
    {
        FetchPartition wanted = new(writer.Partition, Math.Max(from, writer.Describe().LogStartOffset), StoredBytesMax);
        PartitionFetch fetch = await ObjectRounds.ReadOneAsync(tiered, writer, wanted, clock, limit);
        FetchResult read = new([fetch]);
        try
        {
            if (fetch.Bytes > 0)
            {
                Count(fetch, counts);
            }
        }
        finally
        {
            // Disposal would also load the next blocks.
            read.ReleaseBuffers();
        }
    }
}

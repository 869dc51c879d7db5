using StreamHouse.Broker.Async;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>
/// Reads a whole active-active partition, with its tail, into a <see cref="MergeState"/>. Nothing is appended meanwhile. Thread-safe.
/// </summary>
internal sealed class StateLoader(LogProbe probe, MergeMemory memory)
{
    private const int ReadBytes = 2 << 20;

    private readonly AsyncGate _places = new(4);

    /// <summary>The caller must release the state.</summary>
    /// <exception cref="BrokerException">The partition cannot be read.</exception>
    public async Task<MergeState> LoadAsync(PartitionWriter writer, TopicDescription topic, long replica, CancellationToken ct)
    {
        MergeState state = new(topic, writer.Partition.Partition, replica, memory, probe.DecompressedBytesMax, probe.Latch);
        await _places.EnterAsync();
        try
        {
            PartitionStatus log = writer.Describe();
            for (long offset = log.LogStartOffset; offset < log.HighWatermark;)
            {
                offset = await ReadAsync(writer, offset, state, ct);
            }
            return state;
        }
        catch
        {
            state.Release();
            throw;
        }
        finally
        {
            _places.Leave();
        }
    }

    private async Task<long> ReadAsync(PartitionWriter writer, long offset, MergeState state, CancellationToken ct)
    {
        long tieredEnd = writer.Describe().TieredEndOffset;
        PartitionFetch fetch = await probe.ReadAsync(writer, offset, ReadBytes, ct);
        using FetchResult read = new([fetch]);
        return fetch.Error != BrokerErrorCode.None ? throw new BrokerException(fetch.Error, fetch.Message ?? "The partition cannot be read.")
            : fetch.Bytes > 0 ? Apply(fetch, offset, state)

            // Compaction has emptied the rest of the objects.
            : tieredEnd > offset ? tieredEnd
            : throw new BrokerException(BrokerErrorCode.StorageFailed, $"A read at offset {offset} of {writer.Name} has returned nothing.");
    }

    private long Apply(PartitionFetch fetch, long offset, MergeState state)
    {
        using FetchedBytes bytes = new(fetch);
        using RecordBatchReader reader = ServerReaders.OfLogs(probe.DecompressedBytesMax);
        foreach (RecordBatchView batch in new RecordBatchWalker(bytes.Memory.Span))
        {
            RecordReader records = batch.IsControl ? default : reader.Open(batch.Bytes);
            while (records.MoveNext())
            {
                if (records.Current.Offset >= offset)
                {
                    state.Load(records.Current);
                }
            }
            offset = Math.Max(offset, batch.NextOffset);
        }
        return offset;
    }
}

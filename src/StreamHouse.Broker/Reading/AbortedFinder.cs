using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Reading;

/// <summary>Finds the aborted transactions among the records of a fetch: the newest in memory, older ones in the metadata.</summary>
internal sealed class AbortedFinder(IManifestStore manifest, ReadBarrier barrier)
{
    // A read of the metadata also covers the next fetches of the same size, within these limits.
    private const int FetchesAhead = 16;
    private const long OffsetsAheadMax = 100_000;
    private const int KeptTransactionsMax = 4096;

    // The last read of each partition. Partitions share the slots, so that memory is bounded.
    private readonly StoredRange?[] _kept = new StoredRange?[256];

    /// <summary>Sets <see cref="PartitionFetch.Aborted"/>.</summary>
    /// <returns>The fetch, or a refusal without records if the list cannot be completed.</returns>
    public async ValueTask<PartitionFetch> CompleteAsync(IFetchSource partition, long offset, PartitionFetch fetch, CancellationToken ct)
    {
        long end = offset + fetch.Records;
        List<AbortedTransaction>? aborted = partition.ListAborted(offset, end, out long knownFrom);
        if (offset < knownFrom)
        {
            try
            {
                aborted = [.. (await FindStoredAsync(partition, offset, end, knownFrom, ct)).Union(aborted ?? [])];
            }
            catch (Exception e) when (e is BrokerException or IOException)
            {
                long held = fetch.LeaveBuffers();
                fetch.Hold?.Leave(held);
                fetch.Release();
                return TieredReader.Failed(
                    fetch, (e as BrokerException)?.Code ?? BrokerErrorCode.StorageFailed, e.Message, partition.Describe().LogStartOffset);
            }
        }
        aborted?.Sort(static (a, b) => a.FirstOffset.CompareTo(b.FirstOffset));
        fetch.Aborted = aborted ?? fetch.Aborted;
        return fetch;
    }

    // The transactions whose markers are below knownFrom never change. So a list stays complete while that offset is the same.
    private async ValueTask<IEnumerable<AbortedTransaction>> FindStoredAsync(
        IFetchSource partition, long offset, long end, long knownFrom, CancellationToken ct)
    {
        int slot = (partition.Partition.GetHashCode() & int.MaxValue) % _kept.Length;
        StoredRange? range = Volatile.Read(ref _kept[slot]);
        if (range is null || range.Partition != partition.Partition || range.KnownFrom != knownFrom || offset < range.From || end > range.To)
        {
            long to = end + Math.Min(FetchesAhead * (end - offset), OffsetsAheadMax);
            range = new StoredRange(partition.Partition, knownFrom, offset, to, await ReadStoredAsync(partition, offset, to, ct));
            Volatile.Write(ref _kept[slot], range.Aborted.Count <= KeptTransactionsMax ? range : null);
        }
        return range.Aborted.Where(a => a.LastOffset >= offset && a.FirstOffset < end);
    }

    private async Task<IReadOnlyList<AbortedTransaction>> ReadStoredAsync(IFetchSource partition, long offset, long end, CancellationToken ct)
    {
        await CurrentWork.MayBeLongAsync();
        IReadOnlyList<AbortedTransaction> stored = await manifest.ListAbortedAsync(partition.Partition, offset, end, ct);

        // Retention may have removed the records since they were read, and their transactions with them.
        IReadOnlyDictionary<TopicPartition, Lease> rows = await barrier.ReadAsync([partition.Partition], ct);
        if (!rows.TryGetValue(partition.Partition, out Lease? row) || row.TopicDeleted)
        {
            throw new BrokerException(BrokerErrorCode.UnknownTopic, $"Topic '{partition.Topic}' was deleted.");
        }
        if (offset < row.LogStartOffset)
        {
            if (ReadBarrier.FindRefusal(partition, rows) is { } refusal)
            {
                throw new BrokerException(refusal.Error, refusal.Message!);
            }
            partition.SetLogStart(row.LogStartOffset);
            throw new BrokerException(BrokerErrorCode.OffsetOutOfRange, TieredReader.ExplainDeleted(offset));
        }
        return stored;
    }

    private sealed record StoredRange(TopicPartition Partition, long KnownFrom, long From, long To, IReadOnlyList<AbortedTransaction> Aborted);
}

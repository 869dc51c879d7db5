using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Finds the aborted transactions among the records of a fetch: the newest in memory, older ones in the metadata.</summary>
internal sealed class AbortedFinder(IManifestStore manifest, ReadBarrier barrier, EngineBreak broken)
{
    /// <summary>Sets <see cref="PartitionFetch.Aborted"/>.</summary>
    /// <returns>The fetch, or a refusal without records if the list cannot be completed.</returns>
    public async ValueTask<PartitionFetch> CompleteAsync(IReadablePartition partition, long offset, PartitionFetch fetch, CancellationToken ct)
    {
        long end = offset + fetch.Records;
        List<AbortedTransaction>? aborted = partition.ListAborted(offset, end, out long knownFrom);
        if (offset < knownFrom && broken != EngineBreak.ForgetStoredAborts)
        {
            try
            {
                aborted = [.. (await ReadStoredAsync(partition, offset, end, ct)).Union(aborted ?? [])];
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
        if (broken == EngineBreak.CutAbortedList)
        {
            aborted = aborted?.FindAll(IsFrom(offset));
        }
        aborted?.Sort(static (a, b) => a.FirstOffset.CompareTo(b.FirstOffset));
        fetch.Aborted = aborted ?? fetch.Aborted;
        return fetch;
    }

    private static Predicate<AbortedTransaction> IsFrom(long offset) => a => a.FirstOffset >= offset;

    private async Task<IReadOnlyList<AbortedTransaction>> ReadStoredAsync(IReadablePartition partition, long offset, long end, CancellationToken ct)
    {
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
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Transactions;

/// <summary>Finds the partitions whose logs have an open transaction of a producer.</summary>
/// <param name="leases">Knows the transactions that are open at the end of each manifest.</param>
/// <param name="findLed">Finds the partitions that this process leads. They also know the records that are not in objects yet.</param>
/// <param name="askLeader">Lists the producers of a partition that another process leads. Returns null if none does.</param>
internal sealed class OpenPartitions(
    ILeaseStore leases, Func<TopicPartition, PartitionWriter?> findLed,
    Func<TopicPartition, CancellationToken, Task<IReadOnlyList<ProducerEntry>>?>? askLeader = null)
{
    /// <summary>Returns the partitions, each with the epoch of its transaction.</summary>
    public async Task<Dictionary<TopicPartition, short>> FindAsync(long producerId, CancellationToken ct)
    {
        Dictionary<TopicPartition, short> found = [];
        foreach (Lease lease in await StorageFaults.TranslateAsync(() => leases.ListLeasesAsync(ct)))
        {
            short? epoch = findLed(lease.Partition) is { IsOpen: true } led
                ? led.FindOpenEpoch(producerId)
                : lease.Replicas is not null && askLeader?.Invoke(lease.Partition, ct) is { } asked
                    ? (await asked).Where(p => p.ProducerId == producerId && p.OpenOffset is not null).Select(p => (short?)p.Epoch).FirstOrDefault()
                : lease.OpenTransactions.Where(t => t.ProducerId == producerId).Select(t => (short?)t.Epoch).FirstOrDefault();
            if (epoch is { } open && !lease.TopicDeleted)
            {
                found.Add(lease.Partition, open);
            }
        }
        return found;
    }
}

using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Lets the coordinator add a batch's partition to its transaction, so that leaders do not race for the row. Thread-safe.</summary>
/// <param name="local">Changes the row in this process. That is as safe, but slower.</param>
/// <param name="findCoordinator">Returns null unless another process coordinates a transactional id.</param>
internal sealed class ClaimSender(ITransactionCheck local, IPeerCalls peers, Func<string, ClusterNode?> findCoordinator) : ITransactionCheck
{
    public async Task<int> CheckAsync(TransactionClaim claim, long producerId, short epoch, TopicPartition partition, CancellationToken ct)
    {
        if (claim.AddsPartition && findCoordinator(claim.TransactionalId) is { } coordinator)
        {
            try
            {
                return await peers.ClaimAsync(coordinator, new(claim.TransactionalId, producerId, epoch, partition), ct);
            }
            catch (BrokerException)
            {
                // The coordinator is away or has an older version. Or it has refused the claim, and the row tells why.
            }
        }
        return await local.CheckAsync(claim, producerId, epoch, partition, ct);
    }
}

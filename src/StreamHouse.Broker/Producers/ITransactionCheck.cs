using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Producers;

/// <summary>
/// Tells the leader of a partition whether a batch may begin a transaction there. Without this check, a late batch could begin a transaction that
/// no marker ever ends, and readers of committed records would wait forever.
/// </summary>
internal interface ITransactionCheck
{
    /// <summary>Returns the number of the producer's open transaction; see <see cref="TransactionMarker.Number"/>.</summary>
    /// <exception cref="BrokerException">
    /// The partition is not part of an open transaction of this producer, or the check is not possible now.
    /// </exception>
    Task<int> CheckAsync(TransactionClaim claim, long producerId, short epoch, TopicPartition partition, CancellationToken ct);
}

using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Transactions;

/// <summary>
/// Begins and ends the transactions of producers. A transactional id has one producer and at most one open transaction. After a retriable error, the
/// caller repeats the same call.
/// </summary>
/// <remarks>
/// Calls that name a producer throw a <see cref="BrokerException"/> with one of these codes, among others:
/// <list type="bullet">
/// <item><see cref="BrokerErrorCode.NotLeader"/>: another server coordinates the id. <see cref="BrokerException.Partition"/> is its shard. An API
/// server serves all ids.</item>
/// <item><see cref="BrokerErrorCode.ConcurrentTransactions"/>: the markers of the previous transaction are still being written.</item>
/// <item><see cref="BrokerErrorCode.ProducerFenced"/>: a newer producer has the id. The caller must stop.</item>
/// <item><see cref="BrokerErrorCode.InvalidProducerEpoch"/>: the transaction has timed out and is aborted. The caller can continue after
/// <see cref="InitAsync"/> with its present identity.</item>
/// <item><see cref="BrokerErrorCode.UnknownProducer"/>: the id has expired, or has another producer id. The caller must call
/// <see cref="InitAsync"/> with its present identity.</item>
/// </list>
/// </remarks>
public interface ITransactionCoordinator
{
    /// <summary>Makes the caller the only producer of a transactional id. It aborts the open transaction and fences earlier producers.</summary>
    /// <param name="transactionalId">The id. See <see cref="TransactionalIds"/>.</param>
    /// <param name="timeout">How long each transaction may stay open.</param>
    /// <param name="present">Null for a new producer. A running producer passes its identity, and fails if it has been replaced.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <returns>The identity for the producer's batches. Its sequences start at 0.</returns>
    Task<ProducerIdentity> InitAsync(string transactionalId, TimeSpan timeout, ProducerIdentity? present, CancellationToken ct);

    /// <summary>Begins a transaction unless one is open, and adds partitions to it: all or none. An empty list only begins.</summary>
    Task AddPartitionsAsync(string transactionalId, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct);

    /// <summary>
    /// Adds offsets of a group to the open transaction. They become the group's offsets if it commits. The coordinator of the <b>group</b> serves
    /// this call, because it checks the member.
    /// </summary>
    /// <returns>The outcome for each offset, as in <see cref="IGroupCoordinator.CommitOffsetsAsync"/>.</returns>
    Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(TransactionalCommit commit, CancellationToken ct);

    /// <summary>Commits or aborts the open transaction. The outcome is final when the task completes, and usually visible to readers.</summary>
    /// <param name="transactionalId">The id.</param>
    /// <param name="producer">The caller.</param>
    /// <param name="commits">True to commit, false to abort.</param>
    /// <param name="bumpsEpoch">
    /// Whether the producer gets a new epoch, as in Kafka's transaction version 2. Delayed requests then cannot reach its next transaction, its
    /// sequences start at 0 again, and it may abort without an open transaction.
    /// </param>
    /// <param name="ct">Ends the wait.</param>
    /// <returns>The identity for the next transaction.</returns>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidTransactionState"/> if no transaction is open.</exception>
    Task<ProducerIdentity> EndAsync(string transactionalId, ProducerIdentity producer, bool commits, bool bumpsEpoch, CancellationToken ct);

    /// <summary>
    /// Aborts a producer's transaction for an operator, in all its partitions, and ends the producer's epoch. This also works for a transaction that
    /// only partitions remember. Any server serves this call, and a repeated call succeeds.
    /// </summary>
    /// <param name="producer">The producer, as a partition lists it.</param>
    /// <param name="partitions">The transaction must be open in one of these.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidProducerEpoch"/> if the transaction has another epoch, or
    /// <see cref="BrokerErrorCode.InvalidTransactionState"/> if there is none. It may have committed.
    /// </exception>
    Task AbortAsync(ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct);

    /// <summary>
    /// Like <see cref="IGroupCoordinator.FetchOffsetsAsync"/>, but also tells which offsets an unfinished transaction may still change. The
    /// coordinator of the <b>group</b> serves this call.
    /// </summary>
    Task<StableOffsets> FetchStableOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct);

    /// <summary>Describes a transactional id. Null if it is unknown.</summary>
    Task<TransactionDescription?> DescribeAsync(string transactionalId, CancellationToken ct);

    /// <summary>Lists the ids that this process coordinates, without their partitions. An API server lists all. Ordered by id.</summary>
    Task<IReadOnlyList<TransactionDescription>> ListAsync(CancellationToken ct, bool onlyUnfinished = false);

    /// <summary>The shard whose leader coordinates an id. See <see cref="IGroupCoordinator.ShardOf"/>.</summary>
    TopicPartition? ShardOf(string transactionalId);
}

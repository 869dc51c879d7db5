namespace StreamHouse.Client;

/// <summary>A transactional id and its last transaction.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="State">The state of the last transaction.</param>
/// <param name="ProducerId">The producer id in its batches.</param>
/// <param name="ProducerEpoch">The present epoch of that producer id.</param>
/// <param name="Timeout">How long a transaction may stay open.</param>
/// <param name="StartedAt">When the last transaction began; null if there is none.</param>
/// <param name="Partitions">The partitions of an unfinished transaction. Empty in a list of ids.</param>
public sealed record TransactionInfo(
    string TransactionalId, TransactionState State, long ProducerId, int ProducerEpoch, TimeSpan Timeout, DateTimeOffset? StartedAt,
    IReadOnlyList<TopicPartition> Partitions);

/// <summary>The state of the last transaction of a transactional id. The names are Kafka's.</summary>
public enum TransactionState
{
    /// <summary>The producer has not begun a transaction yet.</summary>
    Empty = 0,

    /// <summary>The transaction is open. Consumers of its partitions wait for it.</summary>
    Ongoing = 1,

    /// <summary>The transaction is committed, but some partitions do not show that yet.</summary>
    PrepareCommit = 2,

    /// <summary>The transaction is aborted, but some partitions do not show that yet.</summary>
    PrepareAbort = 3,

    /// <summary>The transaction is committed in all its partitions.</summary>
    CompleteCommit = 4,

    /// <summary>The transaction is aborted in all its partitions.</summary>
    CompleteAbort = 5,
}

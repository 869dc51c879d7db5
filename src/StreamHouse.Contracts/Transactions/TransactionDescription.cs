using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Transactions;

/// <summary>The state of a transactional id. The names are Kafka's, and the numbers are stored.</summary>
public enum TransactionState
{
    /// <summary>The producer has not begun a transaction yet.</summary>
    Empty = 0,

    /// <summary>A transaction is open.</summary>
    Ongoing = 1,

    /// <summary>The transaction is committed, but some partitions may lack its marker.</summary>
    PrepareCommit = 2,

    /// <summary>The transaction is aborted, but some partitions may lack its marker.</summary>
    PrepareAbort = 3,

    /// <summary>The last transaction is committed in all its partitions.</summary>
    CompleteCommit = 4,

    /// <summary>The last transaction is aborted in all its partitions.</summary>
    CompleteAbort = 5,
}

/// <summary>A transactional id and its last transaction.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="Producer">Its producer.</param>
/// <param name="State">The state of the last transaction.</param>
/// <param name="Timeout">How long a transaction may stay open.</param>
/// <param name="StartedAt">When the last transaction began. Null if the producer has not begun one.</param>
/// <param name="Partitions">The partitions of an unfinished transaction.</param>
public sealed record TransactionDescription(
    string TransactionalId, ProducerIdentity Producer, TransactionState State, TimeSpan Timeout, DateTimeOffset? StartedAt,
    IReadOnlyList<TopicPartition> Partitions);

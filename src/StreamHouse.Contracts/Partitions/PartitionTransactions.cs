namespace StreamHouse.Contracts.Partitions;

/// <summary>Which records of transactions a reader gets.</summary>
public enum IsolationLevel
{
    /// <summary>All records below the high watermark.</summary>
    ReadUncommitted,

    /// <summary>The records below the last stable offset, and a list of the aborted transactions among them.</summary>
    ReadCommitted,
}

/// <summary>Ends a transaction in one partition.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">Its epoch. A higher epoch than that of the transaction fences the producer.</param>
/// <param name="IsCommit">True to commit, false to abort.</param>
/// <param name="Number">
/// Counts the transactions of the producer. A partition ignores a marker whose number is not above that of the producer's last marker. So any process
/// may repeat a marker, and a late copy does not end the next transaction.
/// </param>
public readonly record struct TransactionMarker(long ProducerId, short ProducerEpoch, bool IsCommit, int Number);

/// <summary>The transaction that a producer names for a batch.</summary>
/// <param name="TransactionalId">The producer's transactional id.</param>
/// <param name="AddsPartition">Whether the batch adds its partition to the transaction, as in Kafka's transaction version 2.</param>
public sealed record TransactionClaim(string TransactionalId, bool AddsPartition);

/// <summary>An aborted transaction in one partition. Readers skip the producer's transactional batches in this range.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
/// <param name="LastOffset">The offset of its marker.</param>
public readonly record struct AbortedTransaction(long ProducerId, long FirstOffset, long LastOffset);

/// <summary>The coordinator's answer to a <see cref="TransactionClaim"/>.</summary>
/// <param name="Number">The number of the open transaction; see <see cref="TransactionMarker.Number"/>.</param>
/// <param name="Refusal">Set if the batch is not part of an open transaction, or if the check is not possible now.</param>
internal readonly record struct ClaimVerdict(int Number, AppendResult? Refusal);

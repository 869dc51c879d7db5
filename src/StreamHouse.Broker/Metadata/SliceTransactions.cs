using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Metadata;

/// <summary>What a slice changes in the transactions of its partition. It is committed with the slice.</summary>
/// <param name="Open">The transactions that are open at the end of the slice.</param>
/// <param name="Aborted">The transactions whose abort markers are in the slice, in the order of the markers.</param>
public sealed record SliceTransactions(IReadOnlyList<OpenTransaction> Open, IReadOnlyList<AbortedRow> Aborted)
{
    /// <summary>The offset after the slice's last abort marker. Null if it has none.</summary>
    public long? AbortedEndOffset => Aborted.Count == 0 ? null : Aborted[^1].Transaction.LastOffset + 1;
}

/// <summary>A transaction that has records in a partition, but no marker.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">The producer's epoch.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
public readonly record struct OpenTransaction(long ProducerId, short Epoch, long FirstOffset);

/// <summary>An aborted transaction as the metadata stores it.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="StableOffset">No transaction that ends with this marker or a later one begins below this offset. So a search can stop here.</param>
public readonly record struct AbortedRow(AbortedTransaction Transaction, long StableOffset);

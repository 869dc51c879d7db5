using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>The state transitions of a transactional id. Each method returns the next row, and stores nothing.</summary>
internal static class Transitions
{
    /// <summary>No producer gets this epoch. It is reserved for the markers that fence the previous epoch.</summary>
    public const short LastEpoch = short.MaxValue;

    public static bool HasTimedOut(this StoredTransaction row, DateTimeOffset now) =>
        row.State == TransactionState.Ongoing && now - row.StartedAt > row.Timeout;

    /// <summary>Whether the id needs a new producer id, because its epochs or its numbers are used up.</summary>
    public static bool IsExhausted(this StoredTransaction row) => row.Producer.Epoch == LastEpoch || row.Number == int.MaxValue;

    /// <summary>Whether a caller is the id's producer.</summary>
    public static bool IsHeldBy(this StoredTransaction row, ProducerIdentity caller) => row.Producer == caller && caller.Epoch != LastEpoch;

    /// <summary>Opens the next transaction. The markers of the last one must be written.</summary>
    public static StoredTransaction Begin(this StoredTransaction row, DateTimeOffset now, bool isImplicit) => row.IsExhausted()
        ? throw new BrokerException(BrokerErrorCode.UnknownProducer, "The producer id has used up its transactions. Initialize the producer again.")
        : row with
        {
            State = TransactionState.Ongoing, Number = row.Number + 1, StartedAt = now, Partitions = [], Previous = null, IsImplicit = isImplicit,
        };

    /// <summary>Adds partitions to the open transaction. Returns the same row if it has them all.</summary>
    public static StoredTransaction Add(
        this StoredTransaction row, IReadOnlyCollection<TopicPartition> partitions, int partitionsMax, FailureLatch latch)
    {
        Invariant.Check(row.State == TransactionState.Ongoing, "Only open transactions grow.", latch);
        TopicPartition[] all = [.. row.Partitions.Union(partitions)];
        return all.Length == row.Partitions.Count ? row
            : all.Length <= partitionsMax ? row with { Partitions = all }
            : throw new BrokerException(
                BrokerErrorCode.TransactionLimitReached,
                $"A transaction may write to {partitionsMax} partitions. Use smaller transactions, or raise Transactions:PartitionsMax.");
    }

    /// <summary>Decides the outcome. A transaction without partitions needs no markers, so it is complete at once.</summary>
    public static StoredTransaction Decide(this StoredTransaction row, bool commits, FailureLatch latch)
    {
        Invariant.Check(row.State == TransactionState.Ongoing, "An outcome never changes.", latch);
        StoredTransaction decided = row with { State = commits ? TransactionState.PrepareCommit : TransactionState.PrepareAbort };
        return row.Partitions.Count == 0 ? decided.Complete() : decided;
    }

    /// <summary>Notes that all partitions have their marker.</summary>
    public static StoredTransaction Complete(this StoredTransaction row) =>
        row with { State = row.IsCommitted ? TransactionState.CompleteCommit : TransactionState.CompleteAbort, Partitions = [] };

    /// <summary>Fences the current epoch.</summary>
    /// <param name="row">The row.</param>
    /// <param name="mayContinue">Whether the producer of that epoch may ask for the new one.</param>
    public static StoredTransaction Bump(this StoredTransaction row, bool mayContinue) => row with
    {
        Producer = row.Producer with { Epoch = (short)Math.Min(row.Producer.Epoch + 1, LastEpoch) },
        Previous = mayContinue ? row.Producer : null,
    };

    /// <summary>Continues under a new producer id. The last transaction must be finished.</summary>
    public static StoredTransaction Renew(this StoredTransaction row, long producerId) =>
        row with { Producer = new ProducerIdentity(producerId, 0), Number = 0 };

    /// <summary>Explains why a caller is not the id's producer.</summary>
    public static BrokerException Refuse(this StoredTransaction? row, ProducerIdentity caller) =>
        row is not null && row.Previous == caller
            ? new(BrokerErrorCode.InvalidProducerEpoch, "The producer's epoch has ended. If its transaction has timed out, it is aborted. "
                + "Initialize the producer again, and consider a longer transaction timeout.")
        : row is not null && row.Producer.Id == caller.Id ? Fenced()
        : new(BrokerErrorCode.UnknownProducer, "The transactional id has expired, or has another producer id. Initialize the producer again.");

    public static BrokerException Fenced() =>
        new(BrokerErrorCode.ProducerFenced, "A newer producer uses the same transactional id. Stop this producer, or give each one its own id.");
}

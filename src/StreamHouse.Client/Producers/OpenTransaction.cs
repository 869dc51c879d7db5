namespace StreamHouse.Client.Producers;

/// <summary>The state that the records of one transaction share: the producer identity, and the first failure. Thread-safe.</summary>
internal sealed class OpenTransaction(ProducerIdentity identity)
{
    private Exception? _failure;

    /// <summary>The identity in its batches. No other transaction has the same.</summary>
    public ProducerIdentity Identity => identity;

    /// <summary>Why the transaction cannot commit, or null.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Notes that a part of the transaction is lost. Takes no lock.</summary>
    public void Fail(Exception cause) => Interlocked.CompareExchange(ref _failure, cause, null);

    /// <summary>Creates the error for a record that comes after the failure.</summary>
    public StreamHouseException Refusal() => Aborted("The record was not sent, because its transaction cannot commit.", Failure);

    /// <summary>
    /// Creates the error of a transaction that cannot commit. It is retriable if a new transaction with the same content may succeed.
    /// </summary>
    public static StreamHouseException Aborted(string what, Exception? cause) => new(
        StreamHouseErrorCode.TransactionAborted,
        cause is null ? what : $"{what} {cause.Message}",
        isRetriable: cause is null || (cause is StreamHouseException e && (e.IsRetriable || e.Code
            is StreamHouseErrorCode.InvalidProducerEpoch or StreamHouseErrorCode.UnknownProducer or StreamHouseErrorCode.InvalidTransactionState
            or StreamHouseErrorCode.UnknownMember or StreamHouseErrorCode.IllegalGeneration or StreamHouseErrorCode.RebalanceInProgress
            or StreamHouseErrorCode.KeyMoved)),
        inner: cause);
}

using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>Decides whether a producer's batch fits the producer's transaction. Call it under the partition's lock.</summary>
internal sealed class TransactionRules(PartitionWriter partition, PartitionTransactions transactions, PartitionProducers producers, int openMax)
{
    /// <summary>Returns the refusal, or null if the batch fits. The request's verdict must be complete, if it has one.</summary>
    public AppendResult? Refuse(in AppendRequest request, in ProducerStamp stamp, bool isTransactional)
    {
        short? openEpoch = transactions.FindOpen(stamp.ProducerId)?.Epoch;
        if (isTransactional ? openEpoch == stamp.Epoch : openEpoch is null)
        {
            return null;
        }
        if (request.Verdict?.Result.Refusal is { } refusal)
        {
            return refusal;
        }
        if (producers.Check(stamp, out _) == SequenceCheck.OldEpoch)
        {
            return null; // the check of sequences refuses it
        }
        if (openEpoch is not null)
        {
            return Invalid($"Producer {stamp.ProducerId} has an open transaction in {partition.Name}, and the batch is not part of it.");
        }

        // The marker may have overtaken the check.
        if (request.Verdict is not { } verdict || producers.HasEnded(stamp.ProducerId, verdict.Result.Number))
        {
            return Invalid($"Producer {stamp.ProducerId} has no open transaction that includes {partition.Name}. It may have timed out. Abort it.");
        }
        return transactions.OpenCount < openMax ? null : AppendResult.Refused(
            BrokerErrorCode.Overloaded, $"{partition.Name} has {openMax} open transactions. Retry later, or raise Tail:ProducersPerPartitionMax.");
    }

    /// <summary>
    /// Whether a transactional batch repeats the sequences of a batch whose transaction has ended. librdkafka does that with new records, after it
    /// has aborted a batch without a response. An acknowledgement would lose them.
    /// </summary>
    public bool RepeatsEnded(in AppendRequest request, in ProducerStamp stamp, long originalOffset) =>
        new RecordBatchView(request.Batch.Span) is { IsTransactional: true, IsControl: false }
        && (transactions.FindOpen(stamp.ProducerId) is not { } open || originalOffset < open.FirstOffset);

    private static AppendResult Invalid(string message) => AppendResult.Refused(BrokerErrorCode.InvalidTransactionState, message);
}

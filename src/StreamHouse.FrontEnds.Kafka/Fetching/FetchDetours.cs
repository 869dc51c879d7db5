using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Offsets;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Fetch;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>Answers partitions of a fetch without reading them, because the client should read from another broker or from another offset.</summary>
/// <remarks>Each method gets the partitions that are still to be read, and removes those that it answers.</remarks>
internal sealed class FetchDetours(IBroker broker)
{
    /// <summary>Whether the client names the epoch of a record that it has read. Most consumers never do.</summary>
    public static bool NamesEpochs(FetchTarget[] targets) => Array.Exists(targets, static t => t.Wanted.LastFetchedEpoch >= 0);

    /// <summary>Sends the client to the servers of its zone (KIP-392).</summary>
    public FetchOutcome Redirect(FetchOutcome outcome, List<FetchPartition> wanted, BrokerList brokers, string zone) =>
        Settle(outcome, wanted, i => Redirect(wanted[i], brokers, zone));

    /// <summary>Tells the client where its records of quorum partitions differ from the log (KIP-595).</summary>
    public async Task<FetchOutcome> CompareAsync(FetchOutcome outcome, List<FetchPartition> wanted, FetchTarget[] targets, CancellationToken ct)
    {
        (FetchPartition Partition, int Epoch)[] questions =
            [.. wanted.Zip(targets.Where((_, i) => outcome.IsRead(i)).Select(t => t.Wanted.LastFetchedEpoch))];
        try
        {
            FetchPartitionResult?[] answers = await PartitionQuestions.AnswerAsync(questions, q => CompareAsync(q.Partition, q.Epoch, ct), ct);
            return Settle(outcome, wanted, i => answers[i]);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return Settle(outcome, wanted, i => Refuse(wanted[i], KafkaErrorCode.NotLeaderOrFollower));
        }
    }

    private static FetchOutcome Settle(FetchOutcome outcome, List<FetchPartition> wanted, Func<int, FetchPartitionResult?> answerOf)
    {
        FetchPartitionResult?[]? detours = outcome.Detours;
        int kept = 0;
        for (int i = 0, next = 0; i < outcome.Errors.Length; i++)
        {
            if (!outcome.IsRead(i))
            {
                continue;
            }
            if (answerOf(next) is { } answer)
            {
                (detours ??= new FetchPartitionResult?[outcome.Errors.Length])[i] = answer;
            }
            else
            {
                wanted[kept++] = wanted[next];
            }
            next++;
        }
        wanted.RemoveRange(kept, wanted.Count - kept);
        return outcome with { Detours = detours };
    }

    private static FetchPartitionResult Refuse(FetchPartition asked, KafkaErrorCode error) =>
        new() { PartitionIndex = asked.Partition.Partition, ErrorCode = error };

    private static FetchPartitionResult MarksOf(PartitionStatus status) => new()
    {
        PartitionIndex = status.Partition.Partition,
        HighWatermark = status.HighWatermark,
        LastStableOffset = status.LastStableOffset,
        LogStartOffset = status.LogStartOffset,
    };

    private FetchPartitionResult? Redirect(FetchPartition asked, BrokerList brokers, string zone)
    {
        if (brokers.FindReader(asked.Partition, zone) is not { } reader)
        {
            return null;
        }
        if (brokers is { LeavingReader: null, Forwarders: null } && broker.IsQuorum(asked.Partition))
        {
            // As in Kafka, only the leader chooses among replicas.
            return FindLed(asked) is { } led ? MarksOf(led) with { PreferredReadReplica = reader.Id } : null;
        }

        // The answer has no offsets. The client keeps those that it has until it has read from the other broker.
        return new FetchPartitionResult { PartitionIndex = asked.Partition.Partition, PreferredReadReplica = reader.Id };
    }

    private async ValueTask<FetchPartitionResult?> CompareAsync(FetchPartition asked, int lastEpoch, CancellationToken ct)
    {
        if (lastEpoch < 0 || !broker.IsQuorum(asked.Partition) || FindLed(asked) is not { } led || asked.Offset < led.LogStartOffset
            || (lastEpoch == led.LeaderEpoch && asked.Offset <= led.LogEndOffset))
        {
            return null;
        }
        try
        {
            EpochEnd end = await broker.Partitions.FindEpochEndAsync(asked.Partition, lastEpoch, ct);
            return end.EndOffset < 0 ? Refuse(asked, KafkaErrorCode.OffsetOutOfRange)
                : end.Epoch >= lastEpoch && end.EndOffset >= asked.Offset ? null
                : MarksOf(led) with { DivergingEpoch = new() { Epoch = (int)end.Epoch, EndOffset = end.EndOffset } };
        }
        catch (BrokerException e)
        {
            return Refuse(asked, KafkaErrors.OfFetch(e.Code));
        }
    }

    // Null unless this server leads the partition in the client's epoch. The read then finds the right error.
    private PartitionStatus? FindLed(FetchPartition asked)
    {
        try
        {
            PartitionStatus status = broker.Partitions.Describe(asked.Partition);
            return status.Online && (asked.LeaderEpoch < 0 || asked.LeaderEpoch == status.LeaderEpoch) ? status : null;
        }
        catch (BrokerException)
        {
            // The topic has just been deleted.
            return null;
        }
    }
}

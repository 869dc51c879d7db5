using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Acknowledged offsets as on the wire, with one type for all of them or one for each.</summary>
internal readonly record struct AcknowledgedRange(long First, long Last, sbyte[] Types);

/// <summary>Checks the acknowledgements of one request in Kafka's order, and turns them into settlements.</summary>
internal sealed class ShareAcknowledgements(IBroker broker, Caller caller, ShareSession session, bool mayRenew)
{
    private static readonly PartFailure Malformed = new(
        KafkaErrorCode.InvalidRequest, "Ranges must ascend, and have one known type or one for each offset. A renewal needs IsRenewAck.");

    public List<Settlement> Settlements { get; } = [];

    /// <summary>The outcome for each partition. It is final after <see cref="Complete"/>.</summary>
    public Dictionary<TopicPartition, PartFailure> Outcomes { get; } = [];

    /// <summary>The duration of the group's locks.</summary>
    public int LockMs => (int)(session.Rules = QueueRules.Of(broker.Cluster.Settings.Groups, session.Group, session.Rules)).Lock.TotalMilliseconds;

    /// <summary>Adds the request's partitions. The ranges of a partition that is named twice succeed or fail together.</summary>
    public void Add(IEnumerable<(TopicPartition Key, IEnumerable<AcknowledgedRange> Ranges)> partitions)
    {
        foreach (IGrouping<TopicPartition, IEnumerable<AcknowledgedRange>> same in partitions.GroupBy(static p => p.Key, static p => p.Ranges))
        {
            Outcomes[same.Key] = Add(same.Key, same.SelectMany(static ranges => ranges));
        }
    }

    public void Complete(IReadOnlyList<BrokerErrorCode> settled)
    {
        for (int i = 0; i < settled.Count; i++)
        {
            Outcomes[Settlements[i].Partition] = new(KafkaErrors.Of(settled[i]), settled[i] switch
            {
                BrokerErrorCode.InvalidRecordState => "The member does not hold all these records, or may not renew. A lock may have expired.",
                BrokerErrorCode.InvalidRequest => "Some of these offsets were never delivered.",
                _ => null,
            });
        }
    }

    private PartFailure Add(TopicPartition partition, IEnumerable<AcknowledgedRange> ranges)
    {
        (TopicDescription? topic, KafkaErrorCode error) = broker.Find(partition.Topic.Value, caller, RightTo.UseQueueOfTopic);
        List<Acknowledgement> runs = [];
        if (error != KafkaErrorCode.UnknownTopicId && !ranges.All(range => TryAppend(range, runs)))
        {
            return Malformed;
        }
        if (topic is null || (uint)partition.Partition >= topic.Partitions)
        {
            return new(topic is null ? error : KafkaErrorCode.UnknownTopicOrPartition, null);
        }
        if (runs.Count > 0)
        {
            Settlements.Add(new Settlement(partition, session.Holder, SettlementKind.Session, runs));
        }
        return default;
    }

    // Kafka lets a range begin at the last offset of the one before. The queue then refuses that offset as a repetition.
    private bool TryAppend(AcknowledgedRange range, List<Acknowledgement> runs)
    {
        ReadOnlySpan<sbyte> types = range.Types;
        if (range.First > range.Last || range.First < (runs.Count > 0 ? runs[^1].Last : -1) || types.IsEmpty
            || (types.Length > 1 && range.Last - range.First != types.Length - 1)
            || types.ContainsAnyExceptInRange((sbyte)AcknowledgeType.Gap, (sbyte)(mayRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject)))
        {
            return false;
        }
        long first = range.First;
        while (types.IndexOfAnyExcept(types[0]) is > 0 and int count)
        {
            runs.Add(new Acknowledgement(first, first + count - 1, (AcknowledgeType)types[0]));
            first += count;
            types = types[count..];
        }
        runs.Add(new Acknowledgement(first, range.Last, (AcknowledgeType)types[0]));
        return true;
    }
}

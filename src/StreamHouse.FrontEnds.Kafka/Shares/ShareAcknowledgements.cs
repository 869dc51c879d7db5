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

/// <summary>A partition of a request, with its acknowledgements.</summary>
internal readonly record struct NamedPartition(TopicPartition Key, AcknowledgedRange[] Ranges);

/// <summary>Checks the acknowledgements of one request in Kafka's order, and turns them into settlements.</summary>
internal sealed class ShareAcknowledgements
{
    private static readonly PartFailure Malformed = new(
        KafkaErrorCode.InvalidRequest, "Ranges must ascend, and have one known type or one for each offset. A renewal needs IsRenewAck.");

    private readonly IBroker _broker;
    private readonly ShareSession _session;
    private readonly bool _mayRenew;

    /// <summary>The ranges of a partition that is named twice succeed or fail together.</summary>
    public ShareAcknowledgements(IBroker broker, Caller caller, ShareSession session, bool mayRenew, NamedPartition[] named)
    {
        (_broker, _session, _mayRenew) = (broker, session, mayRenew);
        if (named.Length > 1)
        {
            named = [.. named.GroupBy(static p => p.Key, static (key, same) => new NamedPartition(key, [.. same.SelectMany(p => p.Ranges)]))];
        }

        Settlements = new(named.Length);
        Outcomes = new (TopicPartition, PartFailure)[named.Length];
        for (int i = 0; i < named.Length; i++)
        {
            Outcomes[i] = (named[i].Key, Add(named[i].Key, named[i].Ranges, caller));
        }
    }

    public List<Settlement> Settlements { get; }

    /// <summary>The outcome for each partition. It is final after <see cref="Complete"/>.</summary>
    public (TopicPartition Key, PartFailure Value)[] Outcomes { get; }

    /// <summary>The duration of the group's locks. It is known after <see cref="Complete"/>.</summary>
    public int LockMs { get; private set; }

    public void Complete(IReadOnlyList<BrokerErrorCode> settled)
    {
        _session.Rules = QueueRules.Of(_broker.Cluster.Settings.Groups, _session.Group, _session.Rules);
        LockMs = (int)_session.Rules.Lock.TotalMilliseconds;
        for (int i = 0, next = 0; next < settled.Count; i++)
        {
            if (Outcomes[i].Key == Settlements[next].Partition)
            {
                Outcomes[i].Value = OutcomeOf(settled[next++]);
            }
        }
    }

    private static PartFailure OutcomeOf(BrokerErrorCode code) => new(KafkaErrors.Of(code), code switch
    {
        BrokerErrorCode.InvalidRecordState => "The member does not hold all these records, or may not renew. A lock may have expired.",
        BrokerErrorCode.InvalidRequest => "Some of these offsets were never delivered.",
        _ => null,
    });

    private PartFailure Add(TopicPartition partition, AcknowledgedRange[] ranges, Caller caller)
    {
        (TopicDescription? topic, KafkaErrorCode error) = _broker.Find(partition.Topic.Value, caller, RightTo.UseQueueOfTopic);
        List<Acknowledgement> runs = new(ranges.Length);
        foreach (AcknowledgedRange range in ranges)
        {
            if (error != KafkaErrorCode.UnknownTopicId && !TryAppend(range, runs))
            {
                return Malformed;
            }
        }

        if (topic is null || (uint)partition.Partition >= topic.Partitions)
        {
            return new(topic is null ? error : KafkaErrorCode.UnknownTopicOrPartition, null);
        }

        // franz-go releases what it has fetched ahead in its last request. The close returns those records, and does not count them as failed.
        if (_session.Epoch == ShareSession.CloseEpoch)
        {
            runs.RemoveAll(static run => run.Type == AcknowledgeType.Release);
        }

        if (runs.Count > 0)
        {
            Settlements.Add(new Settlement(partition, _session.Holder, SettlementKind.Session, runs));
        }

        return default;
    }

    // Kafka lets a range begin at the last offset of the one before. The queue then refuses that offset as a repetition.
    private bool TryAppend(AcknowledgedRange range, List<Acknowledgement> runs)
    {
        ReadOnlySpan<sbyte> types = range.Types;
        if (range.First > range.Last || range.First < (runs.Count > 0 ? runs[^1].Last : -1) || types.IsEmpty
            || (types.Length > 1 && range.Last - range.First != types.Length - 1)
            || types.ContainsAnyExceptInRange((sbyte)AcknowledgeType.Gap, (sbyte)(_mayRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject)))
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

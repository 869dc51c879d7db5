using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.State;

/// <summary>Checks the acknowledgements of a worker, and applies all of them or none.</summary>
internal static class Settling
{
    public static BrokerErrorCode Settle(this QueueState state, Settlement settlement)
    {
        if (settlement.Kind is SettlementKind.Closed or SettlementKind.Disconnected)
        {
            // A consumer without a connection may still work, so with key order its records wait for their locks.
            if (settlement.Kind == SettlementKind.Closed || !state.Rules.IsOrdered)
            {
                Apply(state, settlement.Holder, new Acknowledgement(0, state.Cursor - 1, AcknowledgeType.Release));
            }
            return BrokerErrorCode.None;
        }
        IReadOnlyList<Acknowledgement> acks = settlement.Acknowledgements;
        long start = settlement.Kind == SettlementKind.Session ? state.StartOffset : 0;
        for (int i = 0; i < acks.Count; i++)
        {
            bool isRepeated = i > 0 && Math.Max(acks[i].First, start) <= acks[i - 1].Last;
            BrokerErrorCode error = isRepeated ? BrokerErrorCode.InvalidRecordState : Check(state, settlement, acks[i], start);
            if (error != BrokerErrorCode.None)
            {
                return error;
            }
        }
        for (int i = 0; i < acks.Count; i++)
        {
            Apply(state, settlement.Holder, acks[i]);
        }
        return BrokerErrorCode.None;
    }

    private static BrokerErrorCode Check(QueueState state, Settlement settlement, in Acknowledgement ack, long start)
    {
        bool isRenewal = ack.Type == AcknowledgeType.Renew;
        bool isTimeWrong = isRenewal
            ? ack.Time?.TotalMilliseconds < 1 || ack.Time > QueueRules.LockMax
            : ack.Time < TimeSpan.Zero || ack.Time > state.Rules.ReleaseDelayMax;
        if (ack.Last < ack.First || ack.Type is < AcknowledgeType.Gap or > AcknowledgeType.Renew || isTimeWrong)
        {
            return BrokerErrorCode.InvalidRequest;
        }
        if (ack.Last >= state.Cursor)
        {
            // Kafka has one error for offsets beyond its open records, and another if it has none.
            return settlement.Kind == SettlementKind.Session && start < state.Cursor
                ? BrokerErrorCode.InvalidRequest
                : BrokerErrorCode.InvalidRecordState;
        }
        (long first, long end, long held) = (Math.Max(ack.First, start), ack.Last + 1, 0);
        foreach (QueueRange range in state.Pages.All(RangeKind.Open, first, end))
        {
            if (range.State != RangeState.Held || range.Holder != settlement.Holder || (isRenewal && !state.Rules.Renews))
            {
                return BrokerErrorCode.InvalidRecordState;
            }
            held += range.Count;
        }
        bool mayBeFinished = settlement.Kind == SettlementKind.Receipt && ack.Type == AcknowledgeType.Accept;
        return first + held >= end || (mayBeFinished && state.Pages.Find(RangeKind.Dead, first, end) is null)
            ? BrokerErrorCode.None
            : BrokerErrorCode.InvalidRecordState;
    }

    private static void Apply(QueueState state, long holder, in Acknowledgement ack)
    {
        foreach (QueueRange range in state.Pages.All(RangeKind.Held, Math.Max(0, ack.First), ack.Last + 1))
        {
            if (range.Holder == holder)
            {
                Apply(state, range, ack.Type, (long?)ack.Time?.TotalMilliseconds);
            }
        }
    }

    private static void Apply(QueueState state, in QueueRange range, AcknowledgeType type, long? ms)
    {
        switch (type)
        {
            case AcknowledgeType.Release:
                state.Tally.Add(QueueEvent.Released, range.Count);
                state.Release(range, ms ?? state.Rules.BackoffAfter(range.Deliveries));
                break;
            case AcknowledgeType.Reject:
                state.Reject(range, RejectCause.Client);
                break;
            case AcknowledgeType.Renew:
                state.Renew(range, (int)(ms ?? range.LockMs));
                break;
            default:
                state.Tally.Add(QueueEvent.Accepted, range.Count);
                state.Finish(range);
                break;
        }
    }
}

using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Regions;

namespace StreamHouse.Simulation.Queues;

/// <summary>Sends the requests of workers, and shows each response to the model. Every take has its own holder.</summary>
internal sealed class QueueClient(QueueRun queue)
{
    private long _holders;

    private QueueModel Model => queue.Model;

    private TimeSpan Now => queue.Kernel.Now;

    /// <summary>Sends one take, which can also accept earlier deliveries. Returns null if it got no response.</summary>
    public async Task<List<Delivery>?> TakeAsync(TakeTerms terms, TimeSpan wait, IReadOnlyList<Delivery> accepted)
    {
        (TimeSpan sentAt, terms) = (Now, terms with { Holder = ++_holders });
        TakeRequest request = new(QueueRun.Group, [], terms, wait)
        {
            Settlements = [.. accepted.Select(delivery => Begin(delivery, AcknowledgeType.Accept, SettlementKind.Session))],
        };
        if (await queue.TryAsync(b => Taken.FromAsync(b, SimRemoteLog.Require(b, QueueRun.TopicName), request), wait) is not { } taken)
        {
            return null;
        }
        foreach ((Delivery delivery, BrokerErrorCode outcome) in accepted.Zip(taken.Settled))
        {
            End(delivery, AcknowledgeType.Accept, SettlementKind.Session, outcome, sentAt);
        }
        taken.Errors.ForEach(RequirePassing);
        List<Delivery> deliveries = [];
        foreach (TakenRecord record in taken.Records)
        {
            (Job job, (int, long) place) = (Model.Jobs[record.Number], (record.Partition.Partition, record.Offset));
            Require((job.Place ??= place) == place, $"A worker gets {job} at {place}.");
            deliveries.Add(new(job, record.Count, terms.Holder, terms.Lock!.Value) { AskedAt = sentAt + taken.Waited, ReceivedAt = Now });
            queue.Kernel.Trace.Add("worker", $"gets {deliveries[^1]} until {deliveries[^1].LockedUntil}");
        }
        Model.Receive(deliveries);
        return deliveries;
    }

    /// <summary>Sends one acknowledgement. Returns false if its outcome is unknown.</summary>
    public async Task<bool> SettleAsync(Delivery delivery, AcknowledgeType type, SettlementKind kind = SettlementKind.Receipt)
    {
        (TimeSpan sentAt, Settlement settlement) = (Now, Begin(delivery, type, kind));
        IReadOnlyList<BrokerErrorCode>? outcomes = await queue.TryAsync(b => b.Queues.SettleAsync(QueueRun.Group, [settlement], default));
        return End(delivery, type, kind, outcomes?[0] ?? BrokerErrorCode.TimedOut, sentAt);
    }

    /// <summary>Ends the share session that holds these deliveries. With key order, a worker without a connection keeps its locks.</summary>
    public Task CloseAsync(List<Delivery> held, SettlementKind kind)
    {
        queue.Kernel.Trace.Add("worker", $"is {kind} with {string.Join(", ", held)}");
        if (kind == SettlementKind.Closed || Model.OrderedSince is null)
        {
            held.ForEach(delivery => delivery.GivenUpAt ??= Now);
        }
        if (kind == SettlementKind.Closed)
        {
            held.ForEach(delivery => (delivery.Delay, delivery.IsClosed) = (TimeSpan.Zero, true));
        }
        Settlement[] ends = [.. held.Select(delivery => SettlementOf(delivery, kind, [])).DistinctBy(end => end.Partition)];
        return queue.TryAsync(b => b.Queues.SettleAsync(QueueRun.Group, ends, default));
    }

    private static void RequirePassing(BrokerErrorCode error) =>
        Require(Site.IsPassing(new BrokerException(error, "")), $"A worker gets the error {error}.");

    private Settlement SettlementOf(Delivery delivery, SettlementKind kind, Acknowledgement[] acks) =>
        new(new(queue.Topic.Id, delivery.Job.Place!.Value.Partition), delivery.Holder, kind, acks);

    private Settlement Begin(Delivery delivery, AcknowledgeType type, SettlementKind kind)
    {
        if (type != AcknowledgeType.Renew)
        {
            (delivery.Verdict, delivery.GivenUpAt) = (type, delivery.GivenUpAt ?? Now);
        }
        long offset = delivery.Job.Place!.Value.Offset;
        return SettlementOf(delivery, kind, [new(offset, offset, type) { Time = delivery.Delay }]);
    }

    private bool End(Delivery delivery, AcknowledgeType type, SettlementKind kind, BrokerErrorCode outcome, TimeSpan sentAt)
    {
        queue.Kernel.Trace.Add("worker", $"{type} of {delivery}, sent at {sentAt}: {outcome}");
        Model.Settle(delivery, type, kind, outcome, sentAt, Now);
        if (outcome is BrokerErrorCode.None or BrokerErrorCode.InvalidRecordState)
        {
            return true;
        }
        RequirePassing(outcome);
        return false;
    }
}

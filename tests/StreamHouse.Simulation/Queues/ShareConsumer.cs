using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Queues;

/// <summary>A share consumer like Java's. It fetches from all its leaders at once, and handles one record while the other locks run.</summary>
/// <param name="queue">The queue.</param>
/// <param name="id">Its member id.</param>
/// <param name="recordsMax">The limit of each fetch.</param>
internal sealed class ShareConsumer(QueueRun queue, string id, int recordsMax)
{
    private static readonly TimeSpan Lock = TimeSpan.FromSeconds(15);

    private readonly Queue<TakenRecord> _buffer = [];
    private readonly long _holder = SessionHolder.Of(id, 0);
    private IReadOnlyList<TopicPartition> _assigned = [];
    private int _epoch = MemberHeartbeat.JoinEpoch;

    public async Task BeatAsync()
    {
        MemberHeartbeat beat = new() { Group = QueueRun.Group, MemberId = id, Epoch = _epoch, Topics = [QueueRun.TopicName] };
        MemberHeartbeatResult answer = await queue.AskAsync(async broker =>
        {
            MemberHeartbeatResult result = await broker.Groups.ShareHeartbeatAsync(beat, default);
            Site.Demand(result.Error, result.Message);
            return result;
        });
        (_epoch, _assigned) = (answer.Epoch, answer.Assignment ?? _assigned);
    }

    /// <summary>Handles and accepts the next record. Returns its number, or null if there is none.</summary>
    public async Task<int?> WorkAsync(double seconds)
    {
        await BeatAsync();
        if (_buffer.Count == 0)
        {
            await FetchAsync();
        }
        if (!_buffer.TryDequeue(out TakenRecord record))
        {
            await queue.WaitAsync(0.5);
            return null;
        }
        await queue.WaitAsync(seconds);
        Settlement accept = new(record.Partition, _holder, SettlementKind.Session, [new(record.Offset, record.Offset, AcknowledgeType.Accept)]);
        BrokerErrorCode outcome = (await SettleAsync([accept]))[0];
        Require(outcome == BrokerErrorCode.None, $"{id} cannot accept record {record.Number}: {outcome}.");
        return record.Number;
    }

    /// <summary>Returns the records that it has fetched ahead, and leaves the group.</summary>
    public async Task CloseAsync()
    {
        await SettleAsync([.. _buffer.Select(r => r.Partition).Distinct().Select(p => new Settlement(p, _holder, SettlementKind.Closed, []))]);
        _epoch = MemberHeartbeat.LeaveEpoch;
        await BeatAsync();
    }

    private Task<IReadOnlyList<BrokerErrorCode>> SettleAsync(Settlement[] settlements) =>
        queue.AskAsync(broker => broker.Queues.SettleAsync(QueueRun.Group, settlements, default));

    // A server refuses the partitions that it does not lead.
    private async Task FetchAsync()
    {
        TakeTerms terms = new(_holder, recordsMax, 1 << 20) { Lock = Lock, FetchesAhead = true };
        TakeRequest request = new(QueueRun.Group, _assigned, terms, TimeSpan.Zero) { FindsLeaders = true };
        foreach (SimNode server in queue.World.Servers.Where(_ => _assigned.Count > 0).OrderBy(_ => queue.Run.Random.Next(100)))
        {
            SimConnection connection = new(queue.World.Network, queue.Kernel.World, server);
            List<TakenRecord> records = await connection.CallAsync(broker => TakeAsync(broker, request), TimeSpan.FromSeconds(10));
            records.ForEach(_buffer.Enqueue);
        }
    }

    private static async Task<List<TakenRecord>> TakeAsync(LocalBroker broker, TakeRequest request)
    {
        using TakeResult result = await broker.Queues.TakeAsync(request, CancellationToken.None);
        return [.. result.Partitions.SelectMany(Taken.Read)];
    }
}

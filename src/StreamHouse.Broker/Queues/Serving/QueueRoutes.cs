using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>
/// Sends the calls of queues to the leaders of their partitions. A null leader is this server, which refuses what it does not lead.
/// </summary>
internal sealed class QueueRoutes(QueueServices services, LedQueues queues, QueueLeader local, Leadership me, IPeerCalls? peers)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    // How long a call waits for a partition to get its next leader.
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MovePause = TimeSpan.FromMilliseconds(50);

    public bool Leads(TopicPartition partition) => queues.FindWriter(partition) is not null;

    public ClusterNode? LeaderOf(TopicPartition partition) =>
        peers is not null && !Leads(partition) && services.Cluster.View?.LeaderOf(partition).Node is { } node && node.Incarnation != me.Incarnation
            ? node
            : null;

    /// <summary>Sends a call once. The token ends only a wait.</summary>
    public Task<QueueAnswer> AskAsync(ClusterNode? leader, QueueCall call, CancellationToken ct) =>
        leader is null ? local.AnswerAsync(call, ct) : AskPeerAsync(leader, call with { Resets = services.Resets }, ct);

    /// <summary>Sends a call for one partition, and follows that partition to its next leader.</summary>
    public async Task<QueueAnswer> AskLeaderAsync(QueueCall call, CancellationToken ct)
    {
        for (long began = services.Clock.GetTimestamp(); ; await PauseAsync())
        {
            if (!services.Topics.Contains(call.Partitions[0]))
            {
                (BrokerErrorCode code, string message) = services.Topics.ExplainNotLed(call.Partitions[0]);
                throw new BrokerException(code, message);
            }
            try
            {
                return await AskAsync(LeaderOf(call.Partitions[0]), call, CancellationToken.None);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.NotLeader && MayRetry(began, ct))
            {
            }
        }
    }

    /// <summary>
    /// Sends the settlements whose outcome is <see cref="BrokerErrorCode.NotLeader"/>, and replaces it. They have had no effect yet.
    /// </summary>
    public async Task SettleRestAsync(string group, IReadOnlyList<Settlement> settlements, BrokerErrorCode[] outcomes, CancellationToken ct)
    {
        await CurrentWork.MayBeLongAsync();
        long began = services.Clock.GetTimestamp();
        for (bool isFirst = true; Array.IndexOf(outcomes, BrokerErrorCode.NotLeader) >= 0 && (isFirst || MayRetry(began, ct)); isFirst = false)
        {
            await (isFirst ? Task.CompletedTask : PauseAsync());
            await TaskWaits.AllAsync(
                Enumerable.Range(0, outcomes.Length).Where(i => outcomes[i] == BrokerErrorCode.NotLeader)
                    .GroupBy(i => LeaderOf(settlements[i].Partition))
                    .Select(same => SettleAtAsync(same.Key, group, settlements, [.. same], outcomes)));
        }
    }

    /// <summary>Sends a call that settles or takes. The failure of a call becomes that of all its parts.</summary>
    public Task<QueueAnswer> ExchangeAsync(ClusterNode? leader, QueueCall call) =>
        leader is null ? local.AnswerAsync(call, CancellationToken.None) : ExchangeWithPeerAsync(leader, call);

    /// <summary>Notes the outcome of each of a call's settlements at its place in a request.</summary>
    public void NoteOutcomes(QueueCall call, QueueAnswer answer, ReadOnlySpan<int> places, BrokerErrorCode[] outcomes)
    {
        for (int i = 0; i < call.Settlements.Count; i++)
        {
            BrokerErrorCode outcome = answer.Settled[i];
            outcomes[places[i]] = outcome == BrokerErrorCode.NotLeader ? services.Topics.ExplainNotLed(call.Settlements[i].Partition).Code : outcome;
        }
    }

    private async Task<QueueAnswer> SettleAtAsync(
        ClusterNode? leader, string group, IReadOnlyList<Settlement> all, int[] places, BrokerErrorCode[] outcomes)
    {
        QueueCall call = new(group, []) { Settlements = Array.ConvertAll(places, i => all[i]) };
        QueueAnswer answer = await ExchangeAsync(leader, call);
        NoteOutcomes(call, answer, places, outcomes);
        return answer;
    }

    private async Task<QueueAnswer> ExchangeWithPeerAsync(ClusterNode leader, QueueCall call)
    {
        try
        {
            return await AskAsync(leader, call, CancellationToken.None);
        }
        catch (BrokerException e)
        {
            return new QueueAnswer
            {
                Settled = [.. call.Settlements.Select(_ => e.Code)],
                Taken = [.. call.Partitions.Select(partition => new TakenRecords(partition) { Error = e.Code, Message = e.Message })],
            };
        }
    }

    private bool MayRetry(long began, CancellationToken ct) =>
        !ct.IsCancellationRequested && !services.Stopping.IsCancellationRequested && services.Clock.GetElapsedTime(began) < MoveTimeout;

    private async Task PauseAsync()
    {
        await Task.Delay(MovePause, services.Clock);
        await services.Cluster.ReadAsync();
    }

    private async Task<QueueAnswer> AskPeerAsync(ClusterNode leader, QueueCall call, CancellationToken ct)
    {
        using CancellationTokenSource late = new(AnswerTimeout + call.Wait.GetValueOrDefault(), services.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct);
        try
        {
            return await peers!.AskQueueAsync(leader, call, either.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"{leader.Describe()} has not responded in time.", e);
        }
    }
}

using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>
/// Relieves overloaded agents, and splits hot topics. Every agent has one, but only that of the first group shard's leader acts.
/// One caller at a time.
/// </summary>
/// <remarks>It only stores wishes, in one transaction. The agents carry them out, so the balancer can die at any time.</remarks>
/// <param name="cluster">Null for a unified server.</param>
/// <param name="made">Counts a step.</param>
internal sealed class Balancer(
    IBalanceStore store, LoadBoard board, ClusterFollower? cluster, TopicCatalog topics, Leadership leadership, ISplits splits,
    Action<Client.BalanceStepKind> made, BalanceOptions options, TimeProvider clock, ILogger logger, FailureLatch latch)
{
    private Dictionary<Guid, long> _overloadedSince = [];

    /// <summary>Makes the steps that are due. Reads nothing unless this server is the balancer, and moves or splits are turned on.</summary>
    public async Task RunOnceAsync(CancellationToken ct)
    {
        Guid me = leadership.Incarnation;
        HeldLease? shard = cluster is null ? null : FindShard(cluster.View, me);
        bool moves = shard is not null && cluster!.View.FollowsBalancer;
        if (!moves)
        {
            _overloadedSince = [];
        }
        if (!moves && ((cluster is not null && shard is null) || !topics.All.Any(topic => topic.Config.SplitPartitionsMax > 0)))
        {
            return;
        }
        BalanceFacts facts = await board.ReadAsync(ct);
        BalancePlan empty = new(board.AgentGroup, me, shard, facts.LastStep, [], []);
        if (moves && PlanMoves(new LoadPicture(facts.View!, facts.Reports, facts.History, options)) is { Steps.Count: > 0 } plan)
        {
            await MoveAsync(empty with { Steps = plan.Steps, Rows = plan.Rows }, ct);
        }
        else if (SplitChoice.List(facts, options).Find(choice => choice.Step is not null) is { } due)
        {
            await SplitAsync(due, empty, ct);
        }
    }

    private static HeldLease? FindShard(ClusterView view, Guid me) =>
        view.Topics.Values.Where(topic => topic.IsHidden).MinBy(topic => topic.Name, StringComparer.Ordinal) is { } shards
        && view.FindLease(new TopicPartition(shards.Id, 0)) is { } row && row.Holder == me
            ? new HeldLease(row.Partition, row.Epoch)
            : null;

    private ReliefPlan? PlanMoves(LoadPicture picture)
    {
        long now = clock.GetTimestamp();
        _overloadedSince = picture.Overloaded.ToDictionary(s => s.Node.Incarnation, s => _overloadedSince.GetValueOrDefault(s.Node.Incarnation, now));
        List<Site> due = picture.Overloaded.FindAll(s => clock.GetElapsedTime(_overloadedSince[s.Node.Incarnation], now) >= options.RelieveAfter);
        if (due.Count == 0 || (picture.ExplainRest() ?? picture.ExplainWait()) is not null)
        {
            return null;
        }
        ReliefPlan plan = new(picture);
        due.ForEach(plan.Relieve);
        return plan;
    }

    private async Task MoveAsync(BalancePlan plan, CancellationToken ct)
    {
        Invariant.Check(
            plan.Rows.All(static row => row.Replicas?.Replicas.HasDistinctHolders() != false), "A relief leads to distinct holders.", latch);
        if (await store.StorePlanAsync(plan, ct))
        {
            foreach (BalanceStep step in plan.Steps)
            {
                made(step.Action);
                Log.Moved(logger, step.Action, step.TopicName, step.Partition.Partition, step.From, step.To, step.Reason);
            }
        }
    }

    private async Task SplitAsync(SplitChoice choice, BalancePlan empty, CancellationToken ct)
    {
        // An empty plan checks the lease. A split cannot be undone, so a former balancer must not begin one.
        if (!await store.StorePlanAsync(empty, ct) || topics.Find(choice.Topic.Id)?.Partitions != choice.Topic.Partitions)
        {
            return;
        }
        BalanceStep step = choice.Step!;
        try
        {
            await splits.SplitOnceAsync(choice.Topic, ct);
            made(step.Action);
            Log.Split(logger, step.TopicName, step.Reason);
        }
        catch (BrokerException e) when (!e.Code.IsRetriable())
        {
            step = step with { Refusal = e.Message };
            Log.SplitRefused(logger, step.TopicName, e.Message);
        }
        await store.StorePlanAsync(empty with { Steps = [step] }, ct);
    }
}

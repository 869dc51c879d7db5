using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Metadata;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Balancing;

/// <summary>Checks each stored plan, and each change of a leader. It knows what the producers really send.</summary>
internal sealed class BalanceWatch(SimRun run, QuorumFleet fleet)
{
    private readonly Dictionary<TopicPartition, TimeSpan> _movedAt = [];

    /// <summary>The bytes a second that each busy partition is sent.</summary>
    public Dictionary<TopicPartition, double> Rates { get; } = [];

    /// <summary>Whether nothing but the balancer acts. Then reports are true, and no other partition may move.</summary>
    public bool IsUndisturbed { get; set; }

    public List<BalanceStep> Steps { get; } = [];

    public int RefusedPlans { get; private set; }

    /// <summary>When the last plan was stored, or the last lease taken.</summary>
    public TimeSpan ChangedAt { get; private set; }

    public TopicPartition FirstShard => new(fleet.View.Topics.Values.Single(topic => topic.IsHidden).Id, 0);

    /// <summary>The highest true load as a multiple of the mean.</summary>
    public double Skew => Loads() is var loads ? loads.Values.Max() / loads.Values.Average() : 0;

    public void Start() => run.World.Database.Committed += See;

    /// <summary>The true load of each agent that does not drain, when all stored moves are carried out.</summary>
    public Dictionary<string, double> Loads()
    {
        ClusterView view = fleet.View;
        Dictionary<string, double> loads =
            view.Nodes.Where(n => n is { Session.Capacity: > 0, IsDraining: false }).ToDictionary(n => n.AgentId, _ => 0.0);
        foreach ((TopicPartition partition, double rate) in Rates)
        {
            Lease row = view.FindLease(partition)!;
            string? leader = row.BalancedAgent is { } chosen && loads.ContainsKey(chosen) ? chosen : view.LeaderOf(partition).Node?.AgentId;
            foreach (string agent in (row.Replicas?.WantedHolders() ?? []).Select(h => view.FindHolder(h)?.AgentId).Append(leader).OfType<string>()
                .Distinct().Where(loads.ContainsKey))
            {
                loads[agent] += rate * (agent == leader ? 1 : ILoads.FollowedWeight);
            }
        }
        return loads;
    }

    private void See(SimTransaction transaction)
    {
        switch (transaction)
        {
            case { Argument: BalancePlan plan, Result: true }:
                ChangedAt = run.Kernel.Now;
                Check(plan, transaction.Caller.Name);
                break;
            case { Argument: BalancePlan }:
                RefusedPlans++;
                break;
            case { Name: nameof(ILeaseStore.TakeLeasesAsync) or nameof(IReplicaStore.TakeQuorumLeasesAsync), Result: IReadOnlyList<Lease> taken }:
                foreach (Lease row in taken)
                {
                    ChangedAt = run.Kernel.Now;
                    Require(!IsUndisturbed || _movedAt.ContainsKey(row.Partition), $"{row.Partition} has moved, although no plan names it.");
                }
                break;
        }
    }

    private void Check(BalancePlan plan, string author)
    {
        Require(fleet.View.LeaderOf(FirstShard).Node?.Incarnation == plan.Author, $"{author} has stored a plan without the first shard's lease.");
        foreach (BalanceStep step in plan.Steps)
        {
            run.Kernel.Trace.Add("balancer", $"{step.Action} {step.TopicName}/{step.Partition.Partition} to {step.To}: {step.Reason}");
            Require(fleet.View.FindLease(step.Partition)!.PreferredAgent is null, $"The balancer has moved the pinned {step.Partition}.");
            Require(
                !_movedAt.TryGetValue(step.Partition, out TimeSpan at) || run.Kernel.Now - at > fleet.Options.Balance.StayFor * 0.99,
                $"The balancer has moved {step.Partition} again after {run.Kernel.Now - at}.");
            _movedAt[step.Partition] = run.Kernel.Now;
            Steps.Add(step);
        }
        if (IsUndisturbed)
        {
            CheckGain(plan);
        }
    }

    // Measured loads differ a little from the true ones. So the margins are half of the balancer's.
    private void CheckGain(BalancePlan plan)
    {
        Dictionary<string, double> after = Loads();
        foreach (IGrouping<string, BalanceStep> steps in plan.Steps.GroupBy(step => step.From))
        {
            double before = after[steps.Key] + steps.Sum(ReliefOf);
            Require(before > 1.1 * after.Values.Average(), $"The balancer has relieved {steps.Key}, which was not overloaded.");
            Require(steps.All(step => after[step.To!] < 0.95 * before), $"The balancer has only passed the overload of {steps.Key} on.");
        }
    }

    private double ReliefOf(BalanceStep step) => Rates[step.Partition] * step.Action switch
    {
        BalanceStepKind.MoveLeader => 1 - ILoads.FollowedWeight,
        BalanceStepKind.MoveReplica when fleet.View.FindLease(step.Partition)!.BalancedAgent != step.To => ILoads.FollowedWeight,
        _ => 1,
    };
}

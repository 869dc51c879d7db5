using System.Collections.Immutable;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using PartitionAssignment = StreamHouse.Contracts.Cluster.PartitionAssignment;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Cluster;

/// <summary>A view of the cluster with the state of each partition. Explains both to operators. Immutable.</summary>
internal sealed record ClusterState(ClusterView View, ImmutableDictionary<TopicPartition, AssignmentMark> Marks)
{
    private ClusterSummary? _summary;

    /// <summary>The state in numbers. It is computed when it is first needed.</summary>
    public ClusterSummary Summary => _summary ??= Summarize();

    /// <summary>The partitions of all topics, in no order.</summary>
    public IEnumerable<PartitionAssignment> Assignments => View.Leases.Where(l => !IsShard(l)).Select(Describe);

    /// <summary>Describes the processes and the partitions that have no leader.</summary>
    /// <param name="sessions">The sessions as they are now. Renewals do not change the view, so its expiries and faults are old.</param>
    public ClusterReport Describe(IReadOnlyList<ClusterNode> sessions)
    {
        List<Lease> leases = [.. View.Leases.Where(l => !IsShard(l))];
        ILookup<Guid?, Client.TopicPartition> led = leases.ToLookup(l => l.Holder, NameOf);
        ILookup<Guid?, Lease> shards = View.Leases.Where(IsShard).ToLookup(l => l.Holder);
        HashSet<Guid?> wanted = [.. leases.Select(l => Marks[l.Partition].Next?.Incarnation)];
        return new ClusterReport(
            [.. View.Nodes.Select(Report)],
            leases.Count,
            [.. leases.Where(l => View.LeaderOf(l.Partition).Node is null).Select(Describe)
                .Select(a => new LeaderlessPartition(a.Partition, a.Reason!)).OrderBy(l => l.Partition)]);

        AgentReport Report(ClusterNode known)
        {
            ClusterNode node = sessions.FirstOrDefault(n => n.Incarnation == known.Incarnation) ?? known;
            AgentState state = node.HasExpired ? AgentState.Expired : StateOf(known, node.IsDraining);
            return new AgentReport(node, state, [.. led[node.Incarnation].Order()], shards[node.Incarnation].Count())
            {
                Reason = Explain(node, state) ?? (node.Session.Capacity == 0 || wanted.Contains(node.Incarnation) ? null : ExplainIdle(node, leases)),
                Fault = FaultOf(node),
            };
        }
    }

    private ClusterSummary Summarize()
    {
        Dictionary<(Guid? Holder, bool IsShard), int> held = View.Leases.CountBy(l => (l.Holder, IsShard(l))).ToDictionary();
        Dictionary<AssignmentState, int> states = View.Leases.Where(l => !IsShard(l)).CountBy(l => Marks[l.Partition].State).ToDictionary();
        return new ClusterSummary(
            View.Version,
            [
                .. View.Nodes.Select(n => new AgentSummary(
                    n, StateOf(n, n.IsDraining), held.GetValueOrDefault((n.Incarnation, false)), held.GetValueOrDefault((n.Incarnation, true)))),
            ],
            View.Topics.Values.Count(t => !t.IsHidden), states.Values.Sum(), states.GetValueOrDefault(AssignmentState.Offline),
            states.GetValueOrDefault(AssignmentState.Moving))
        {
            UnderReplicated = View.Leases.Count(l => l.Replicas is { } replicas && ReplicaViews.Describe(View, l, replicas).IsUnderReplicated),
            FragileTopics = View.Holders.Count(h => h.State == HolderState.Active) < 3 ? [] :
            [
                .. View.Leases.Where(l => l.Replicas is { Wanted.Count: < 3 }).Select(l => View.Topics[l.Partition.Topic].Name)
                    .Distinct().Order(StringComparer.Ordinal),
            ],
        };
    }

    private AgentState StateOf(ClusterNode node, bool isDraining) =>
        isDraining ? AgentState.Draining : Assignment.IsCutOff(View, node) ? AgentState.Unreachable : AgentState.Running;

    private static string? Explain(ClusterNode node, AgentState state) => state switch
    {
        AgentState.Expired => "It has not renewed its session in time. It hangs, has died, or cannot reach the metadata store.",
        AgentState.Draining when node.IsImpaired =>
            "It has drained itself, because it cannot use the object store while other servers can. It returns when the store responds.",
        AgentState.Draining => $"An operator has drained it, or it is stopping. To undo a drain: streamctl agent drain {node.AgentId} --undo",
        AgentState.Unreachable => "Most other servers cannot connect to it. Check its AdvertisedHost and the firewall.",
        _ => null,
    };

    private static string GroupText(string group) => group.Length > 0 ? $"the agent group '{group}'" : "the default agent group";

    private string ExplainIdle(ClusterNode node, List<Lease> leases)
    {
        string group = node.Session.AgentGroup;
        List<Lease> own = leases.FindAll(l => View.Topics[l.Partition.Topic].AgentGroup == group);
        return own.Count == 0 ? $"No topic belongs to {GroupText(group)}. Create one, or correct Cluster:AgentGroup."
            : own.Exists(l => l.PreferredAgent is not null) ? "Partitions are pinned to other agents. To spread them: streamctl cluster rebalance"
            : $"There are too few partitions ({own.Count}) for all agents. It takes some when another agent fails.";
    }

    private string? FaultOf(ClusterNode node)
    {
        string[] lost = [.. View.Nodes.Where(n => node.Report.Unreachable.Contains(n.Incarnation)).Select(n => n.AgentId)];
        return lost.Length == 0 ? node.Report.Fault : $"It has no connection to {string.Join(", ", lost)}. {node.Report.Fault}".TrimEnd();
    }

    // The partitions of hidden topics are the shards of consumer groups.
    private bool IsShard(Lease lease) => View.Topics[lease.Partition.Topic].IsHidden;

    private Client.TopicPartition NameOf(Lease lease) => new(View.Topics[lease.Partition.Topic].Name, lease.Partition.Partition);

    private PartitionAssignment Describe(Lease lease)
    {
        AssignmentMark mark = Marks[lease.Partition];
        ClusterNode? leader = View.LeaderOf(lease.Partition).Node;
        PartitionReplicas? replicas = View.ReplicasOf(lease.Partition);
        return new PartitionAssignment(NameOf(lease), mark.State, leader?.AgentId, lease.Epoch, mark.Since, mark.MayBeOlder)
        {
            Replicas = replicas,
            Target = mark.State == AssignmentState.Active || (replicas is not null && (leader is null || leader.AgentId == mark.Next?.AgentId))
                ? null
                : mark.Next?.AgentId,
            PinnedTo = lease.PreferredAgent,
            BalancedTo = View.BalancedAgentOf(lease) is { } chosen && chosen == mark.Next?.AgentId ? chosen : null,
            Reason = mark.State switch
            {
                AssignmentState.Offline => (mark.LastLeader is { } last ? $"Its last leader was '{last}'. " : "") + ExplainOffline(lease, mark.Next),
                AssignmentState.Moving when replicas is { Step: not MoveStep.None } => ReplicaViews.ExplainMove(replicas),
                AssignmentState.Moving => ExplainMove(lease, leader, mark.Next!),
                _ when leader!.IsDraining => "Its leader is draining, but no other agent can take it.",
                _ when lease.PreferredAgent is { } pinned && pinned != leader.AgentId => $"It is pinned to '{pinned}', which cannot lead now.",
                _ => null,
            },
        };
    }

    private string ExplainMove(Lease lease, ClusterNode? leader, ClusterNode next) =>
        leader is null ? $"Agent '{next.AgentId}' is taking it over."
        : leader.IsImpaired ? "Its leader cannot write objects."
        : leader.IsDraining ? "Its leader is draining."
        : Assignment.IsCutOff(View, leader) ? "Most other servers cannot connect to its leader."
        : lease.PreferredAgent == next.AgentId ? $"An operator has pinned it to '{next.AgentId}'."
        : View.BalancedAgentOf(lease) == next.AgentId ? $"The balancer has chosen '{next.AgentId}', to even out the load."
        : "The cluster spreads the partitions evenly.";

    private string ExplainOffline(Lease lease, ClusterNode? next)
    {
        TopicDescription topic = View.Topics[lease.Partition.Topic];
        string[] agents = [.. View.Nodes.Where(n => n.Session.AgentGroup == topic.AgentGroup && n.Session.Capacity > 0).Select(n => n.AgentId)];
        string of = topic.AgentGroup.Length > 0 ? $" of {GroupText(topic.AgentGroup)}" : "";
        return DurabilityRules.Of(topic.Durability).IsReplicated ? ReplicaViews.ExplainOffline(View.ReplicasOf(lease.Partition))
            : next is not null ? $"Agent '{next.AgentId}' is taking it over."
            : !DurabilityRules.Of(topic.Durability).CanMove ? "The topic has the durability local, so only a unified server can lead it."
            : agents.Length == 0 ? $"No agent{of} is running. Start one."
            : $"All agents{of} are draining: {string.Join(", ", agents)}. Undo a drain, or start another agent.";
    }
}

using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client.Administration;

/// <summary>Converts gRPC messages about the cluster to the client's own types.</summary>
internal static class ClusterConversions
{
    public static ClusterInfo ToCluster(DescribeClusterResponse cluster) => new(
        [.. cluster.Agents.Select(ToAgent)],
        cluster.Partitions,
        [.. cluster.Leaderless.Select(l => new LeaderlessPartition(ToPartition(l.Partition), l.Reason))]);

    public static IReadOnlyList<PartitionMove> ToMoves(RebalanceResponse response) =>
        [.. response.Moves.Select(m => new PartitionMove(ToPartition(m.Partition), NullIfEmpty(m.FromAgent), NullIfEmpty(m.ToAgent)))];

    public static IReadOnlyList<ClusterSetting> ToSettings(ListSettingsResponse response) =>
        [.. response.Settings.Select(s => new ClusterSetting(s.Name, s.HasValue ? s.Value : null, s.Description))];

    public static PartitionAssignment ToAssignment(Rpc.V1.PartitionAssignment assignment) => new(
        ToPartition(assignment.Partition), Enum.IsDefined(assignment.State) ? (AssignmentState)assignment.State : AssignmentState.Unknown,
        NullIfEmpty(assignment.Leader), assignment.LeaderEpoch, DateTimeOffset.FromUnixTimeMilliseconds(assignment.SinceMs), assignment.MayBeOlder)
    {
        Target = NullIfEmpty(assignment.Target),
        PinnedTo = NullIfEmpty(assignment.PinnedTo),
        BalancedTo = NullIfEmpty(assignment.BalancedTo),
        Reason = NullIfEmpty(assignment.Reason),
    };

    public static ClusterEvent ToEvent(Rpc.V1.ClusterEvent change) => new(
        Enum.IsDefined(change.Kind) ? (ClusterEventKind)change.Kind : ClusterEventKind.Unknown,
        DateTimeOffset.FromUnixTimeMilliseconds(change.TimeMs), ToAgent(change.Agent));

    public static ReplicaPage ToReplicas(ListReplicasResponse page) => new(
        [.. page.Partitions.Select(ToReplicated)], page.Total,
        new ReplicaCounts(page.Counts.Partitions, page.Counts.UnderReplicated, page.Counts.Migrating, page.Counts.Offline), page.Agents)
    {
        IsOld = page.IsOld,
    };

    public static LeaderElection ToElection(ElectLeadersResponse.Types.Election election) =>
        new(ToPartition(election.Partition), election.Error is { } error ? ErrorMapping.ToException(error) : null);

    public static RecoveryInfo ToRecovery(TopicPartition partition, RecoverPartitionResponse kept) =>
        new(partition, NullIfEmpty(kept.Survivor), kept.TieredEndOffset, kept.EndOffset, kept.Missing);

    private static ReplicatedPartition ToReplicated(ReplicaSet set) => new(
        ToPartition(set.Partition), Enum.IsDefined(set.State) ? (ReplicationState)set.State : ReplicationState.Unknown,
        Enum.IsDefined(set.Step) ? (MigrationStep)set.Step : MigrationStep.Waiting, NullIfEmpty(set.Leader), set.UnderReplicated,
        [.. set.Replicas.Select(ToReplica)])
    {
        FormerAgents = set.FormerAgents,
    };

    private static PartitionReplica ToReplica(ReplicaSet.Types.Replica replica) => new(
        replica.Agent, replica.NodeId, replica.Zone, Enum.IsDefined(replica.Role) ? (PartitionRole)replica.Role : PartitionRole.Unknown,
        replica.InSync, replica.HasLag ? replica.Lag : null, replica.Adding, replica.Removing);

    private static AgentInfo ToAgent(Agent agent) => new(agent.Id, agent.NodeId, Known((AgentState)agent.State), agent.Partitions)
    {
        Reason = NullIfEmpty(agent.Reason),
        Fault = NullIfEmpty(agent.Fault),
        Incarnation = agent.Incarnation,
        Version = agent.Version,
        Zone = agent.Zone,
        AgentGroup = agent.AgentGroup,
        Capacity = agent.Capacity,
        IsCold = agent.Role == "cold",
        GroupShards = agent.GroupShards,
        Addresses = agent.Addresses,
        Led = [.. agent.Led.Select(ToPartition)],
    };
}

using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Listening;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Response of <c>GET /v1/cluster</c>.</summary>
internal sealed record ClusterDetails(
    Guid ClusterId, IReadOnlyList<AgentDetails> Agents, int Partitions, IReadOnlyList<Client.LeaderlessPartition> Leaderless);

/// <summary>Response of <c>GET /v1/cluster/agents</c>.</summary>
internal sealed record AgentList(IReadOnlyList<AgentDetails> Agents);

/// <summary>A server of the cluster. Only the response about a single server lists the partitions that it leads.</summary>
internal sealed record AgentDetails(
    string Agent, int NodeId, Guid Incarnation, string Role, string State, string? Reason, string? Fault, string Version, string Zone,
    string AgentGroup, int Capacity, int Partitions, int GroupShards, IReadOnlyDictionary<string, string> Addresses,
    IReadOnlyList<Client.TopicPartition>? Led = null)
{
    public static AgentDetails Of(AgentReport agent)
    {
        Session session = agent.Node.Session;
        return new AgentDetails(
            session.AgentId, agent.Node.NodeId, session.Incarnation, agent.Role, agent.State.ToString().ToLowerInvariant(), agent.Reason, agent.Fault,
            session.IsAlone ? ServerIdentity.Version : session.Version, session.Zone, session.AgentGroup, session.Capacity, agent.Partitions.Count,
            agent.GroupShards, session.Endpoints);
    }
}

/// <summary>Response of <c>GET /v1/cluster/assignments</c>. <c>Next</c> is the <c>page</c> of the next request, unless this is the last.</summary>
internal sealed record AssignmentList(IReadOnlyList<AssignmentDetails> Assignments, string? Next);

/// <summary>A partition with its leader and its state.</summary>
internal sealed record AssignmentDetails(
    string Topic, int Partition, string State, string? Leader, long LeaderEpoch, string? Target, string? PinnedTo, DateTime Since, bool MayBeOlder,
    string? Reason, string? BalancedTo = null)
{
    public static AssignmentDetails Of(PartitionAssignment a) => new(
        a.Partition.Topic, a.Partition.Partition, a.State.ToString().ToLowerInvariant(), a.Leader, a.LeaderEpoch, a.Target, a.PinnedTo,
        a.Since.UtcDateTime, a.MayBeOlder, a.Reason, a.BalancedTo);
}

/// <summary>Body of a request that moves a partition.</summary>
internal sealed record MovePartition
{
    /// <summary>The agent that leads the partition from now on.</summary>
    public required string Agent { get; init; }
}

/// <summary>Body of <c>POST /v1/cluster/rebalance</c>.</summary>
internal sealed record Rebalance
{
    /// <summary>Returns what would move, but changes nothing. It is required, so that nothing moves by accident.</summary>
    public required bool DryRun { get; init; }
}

/// <summary>Response of <c>POST /v1/cluster/rebalance</c>.</summary>
internal sealed record RebalancePlan(bool Executed, IReadOnlyList<Client.PartitionMove> Moves);

/// <summary>The settings of the whole cluster by name. Null means that each server uses its own configuration.</summary>
internal sealed record SharedSettings
{
    /// <summary>The values by name.</summary>
    public required Dictionary<string, string?> Settings { get; init; }
}

/// <summary>Data of an event of <c>GET /v1/cluster/events</c>.</summary>
internal sealed record AgentEvent(string Kind, DateTime Time, AgentDetails Agent);

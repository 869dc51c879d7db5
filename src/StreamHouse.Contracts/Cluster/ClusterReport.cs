using StreamHouse.Client;


namespace StreamHouse.Contracts.Cluster;

/// <summary>The state of a cluster.</summary>
/// <param name="Agents">The processes, in the order of their numbers.</param>
/// <param name="Partitions">Number of partitions.</param>
/// <param name="Leaderless">Partitions without a leader.</param>
public sealed record ClusterReport(IReadOnlyList<AgentReport> Agents, int Partitions, IReadOnlyList<LeaderlessPartition> Leaderless)
{
    /// <summary>Finds an agent.</summary>
    /// <exception cref="BrokerException">It does not run. The message lists those that do.</exception>
    public AgentReport Require(string agentId) =>
        Agents.FirstOrDefault(a => a.Node.AgentId == agentId) ?? throw NotRunning(agentId, Agents.Select(a => a.Node));

    internal static BrokerException NotRunning(string agentId, IEnumerable<ClusterNode> running) => new(
        BrokerErrorCode.InvalidRequest, $"There is no running agent '{agentId}'. Running: {string.Join(", ", running.Select(n => n.AgentId))}.");
}

/// <summary>The state of a process.</summary>
/// <param name="Node">Its registration.</param>
/// <param name="State">Its state.</param>
/// <param name="Partitions">The partitions that it leads, in order.</param>
/// <param name="GroupShards">Number of shards of consumer groups that it coordinates.</param>
public sealed record AgentReport(ClusterNode Node, AgentState State, IReadOnlyList<Client.TopicPartition> Partitions, int GroupShards)
{
    /// <summary><c>agent</c>, or <c>api</c> for an API server.</summary>
    public string Role => Node.Session.IsCold ? "cold" : Node.Session.Capacity == 0 ? "api" : "agent";

    /// <summary>Why it gets no partitions. Null if it gets some, or if it is a running API server.</summary>
    public string? Reason { get; init; }

    /// <summary>What it cannot reach: a store, or other processes. Null if it reports no fault.</summary>
    public string? Fault { get; init; }
}

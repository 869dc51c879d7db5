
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
public sealed record AgentReport(ClusterNode Node, AgentState State, IReadOnlyList<NamedPartition> Partitions, int GroupShards)
{
    /// <summary><c>agent</c>, or <c>api</c> for an API server.</summary>
    public string Role => Node.Session.IsCold ? "cold" : Node.Session.Capacity == 0 ? "api" : "agent";

    /// <summary>Why it gets no partitions. Null if it gets some, or if it is a running API server.</summary>
    public string? Reason { get; init; }

    /// <summary>What it cannot reach: a store, or other processes. Null if it reports no fault.</summary>
    public string? Fault { get; init; }
}

/// <summary>The state of a process in its cluster.</summary>
public enum AgentState
{
    /// <summary>It leads partitions.</summary>
    Running,

    /// <summary>It hands its partitions to others.</summary>
    Draining,

    /// <summary>It has not renewed its session in time. Another process ends the session soon, unless the metadata store was away for all processes.</summary>
    Expired,

    /// <summary>Most others of its agent group have no connection to it, so it gets no partitions.</summary>
    Unreachable,
}

/// <summary>A partition without a leader, and why.</summary>
public sealed record LeaderlessPartition(NamedPartition Partition, string Reason);

/// <summary>A partition that moves to another agent.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The agent that leads it. Null if none does.</param>
/// <param name="To">The agent that takes it. Null if none can.</param>
public sealed record PartitionMove(NamedPartition Partition, string? From, string? To);

/// <summary>A partition by the name of its topic. Sorts by name, then by number.</summary>
public readonly record struct NamedPartition(string Topic, int Partition) : IComparable<NamedPartition>
{
    /// <inheritdoc/>
    public int CompareTo(NamedPartition other) =>
        string.CompareOrdinal(Topic, other.Topic) is not 0 and int order ? order : Partition.CompareTo(other.Partition);

    /// <summary>Whether a sorts before b.</summary>
    public static bool operator <(NamedPartition a, NamedPartition b) => a.CompareTo(b) < 0;

    /// <summary>Whether a sorts before b or equals it.</summary>
    public static bool operator <=(NamedPartition a, NamedPartition b) => a.CompareTo(b) <= 0;

    /// <summary>Whether a sorts after b.</summary>
    public static bool operator >(NamedPartition a, NamedPartition b) => a.CompareTo(b) > 0;

    /// <summary>Whether a sorts after b or equals it.</summary>
    public static bool operator >=(NamedPartition a, NamedPartition b) => a.CompareTo(b) >= 0;
}

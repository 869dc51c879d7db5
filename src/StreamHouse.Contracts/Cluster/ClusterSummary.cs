using StreamHouse.Client;

namespace StreamHouse.Contracts.Cluster;

/// <summary>The cluster in numbers, as this server last saw it. Its size does not depend on the number of partitions.</summary>
/// <param name="Version">Changes when a server, a topic or a lease changes.</param>
/// <param name="Agents">The processes, in the order of their numbers.</param>
/// <param name="Topics">The number of topics.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Offline">The number of partitions without a leader.</param>
/// <param name="Moving">The number of partitions that are being handed over.</param>
public sealed record ClusterSummary(long Version, IReadOnlyList<AgentSummary> Agents, int Topics, int Partitions, int Offline, int Moving)
{
    /// <summary>The number of quorum partitions with too few replicas in sync.</summary>
    public int UnderReplicated { get; init; }

    /// <summary>The topics with a partition of fewer than three replicas, by name. Empty if fewer than three servers hold replicas.</summary>
    public IReadOnlyList<string> FragileTopics { get; init; } = [];
}

/// <summary>A process and how much it leads.</summary>
/// <param name="Node">Its registration.</param>
/// <param name="State">Its state. The summary does not show whether a session has expired.</param>
/// <param name="Partitions">The number of partitions that it leads.</param>
/// <param name="GroupShards">The number of shards of consumer groups that it coordinates.</param>
public sealed record AgentSummary(ClusterNode Node, AgentState State, int Partitions, int GroupShards);

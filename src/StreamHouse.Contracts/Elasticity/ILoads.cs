using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Contracts.Elasticity;

/// <summary>The loads of agents and partitions, and what the balancer makes of them. Any server can answer for its agent group.</summary>
public interface ILoads
{
    /// <summary>Returns the agents' last reports.</summary>
    Task<LoadReport> DescribeAsync(CancellationToken ct);

    /// <summary>
    /// Returns what the balancer would do with the present loads, and what it has done. Changes nothing. Works while the balancer is off.
    /// </summary>
    Task<BalanceReport> PlanAsync(CancellationToken ct);
}

/// <summary>The loads of an agent group.</summary>
/// <param name="HotBytesPerSecond">A partition is hot after a minute above this rate. 0 if none ever is.</param>
/// <param name="Agents">The agents that have reported, by name.</param>
/// <param name="Partitions">The busiest partitions of each agent, busiest first.</param>
public sealed record LoadReport(long HotBytesPerSecond, IReadOnlyList<AgentLoad> Agents, IReadOnlyList<PartitionLoad> Partitions);

/// <summary>The bytes that an agent takes.</summary>
/// <param name="Agent">Its name.</param>
/// <param name="BytesPerSecond">The total, including <paramref name="FollowedBytesPerSecond"/>.</param>
/// <param name="FollowedBytesPerSecond">What its replicas take from other leaders.</param>
/// <param name="ReportedAt">The end of the measured time.</param>
public sealed record AgentLoad(string Agent, long BytesPerSecond, long FollowedBytesPerSecond, DateTimeOffset ReportedAt)
{
    /// <summary>What a followed byte counts for the balancer. The leader also sends the byte to followers and readers, and uploads it.</summary>
    public const double FollowedWeight = 0.5;

    /// <summary>The load that the balancer evens out, with <see cref="FollowedWeight"/>.</summary>
    public long WeightedBytesPerSecond => BytesPerSecond - (long)(FollowedBytesPerSecond * (1 - FollowedWeight));
}

/// <summary>The bytes that are appended to a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Agent">Its leader.</param>
/// <param name="BytesPerSecond">The rate.</param>
/// <param name="HotSince">Since when it is hot. Null if it is not.</param>
/// <param name="LargestKeyShare">The largest key's share of the bytes, 0 to 1. 0 without keys. Null unless it is hot, and was sampled.</param>
public sealed record PartitionLoad(NamedPartition Partition, string Agent, long BytesPerSecond, DateTimeOffset? HotSince, double? LargestKeyShare);

/// <summary>What a step of the balancer changes.</summary>
public enum BalanceAction
{
    /// <summary>Another agent leads a partition of an object topic.</summary>
    MovePartition,

    /// <summary>Another voter leads a quorum partition.</summary>
    MoveLeader,

    /// <summary>Another agent holds a replica of a quorum partition.</summary>
    MoveReplica,

    /// <summary>The topic of a hot partition is split.</summary>
    SplitTopic,
}

/// <summary>A step of the balancer.</summary>
/// <param name="Action">What changes.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The agent that is relieved.</param>
/// <param name="To">The agent that gets the load. Null for a split.</param>
/// <param name="BytesPerSecond">The partition's load.</param>
/// <param name="Reason">Why, as a sentence.</param>
/// <param name="At">When the step was made. Null if it is only planned.</param>
public sealed record BalanceMove(
    BalanceAction Action, NamedPartition Partition, string From, string? To, long BytesPerSecond, string Reason, DateTimeOffset? At);

/// <summary>The balancer's plan and its past.</summary>
/// <param name="IsOn">Whether the cluster has <c>balance=load</c>.</param>
/// <param name="Summary">Why there is a plan or none, as sentences.</param>
/// <param name="Planned">What it would do.</param>
/// <param name="Made">Its last steps, newest first.</param>
public sealed record BalanceReport(bool IsOn, string Summary, IReadOnlyList<BalanceMove> Planned, IReadOnlyList<BalanceMove> Made);

using System.Text.Json.Serialization;

namespace StreamHouse.Client;

/// <summary>The agents' last reports of their load.</summary>
/// <param name="HotBytesPerSecond">A partition is hot when it stays above this rate. 0 if none ever is.</param>
/// <param name="Agents">The agents, by name.</param>
/// <param name="Partitions">Only the busiest partitions of each agent. The busiest comes first.</param>
public sealed record LoadsInfo(long HotBytesPerSecond, IReadOnlyList<AgentLoadInfo> Agents, IReadOnlyList<PartitionLoadInfo> Partitions)
{
    /// <summary>The mean of the agents' weighted loads. 0 without agents.</summary>
    [JsonIgnore]
    public double MeanBytesPerSecond => Agents.Count == 0 ? 0 : Agents.Average(agent => agent.WeightedBytesPerSecond);
}

/// <summary>The bytes that an agent takes.</summary>
/// <param name="Agent">Its name.</param>
/// <param name="BytesPerSecond">The total, including <paramref name="FollowedBytesPerSecond"/>.</param>
/// <param name="FollowedBytesPerSecond">What its replicas take from other leaders.</param>
/// <param name="WeightedBytesPerSecond">The load that the balancer evens out. A followed byte counts half.</param>
/// <param name="ReportedAt">The end of the measured time.</param>
public sealed record AgentLoadInfo(
    string Agent, long BytesPerSecond, long FollowedBytesPerSecond, long WeightedBytesPerSecond, DateTimeOffset ReportedAt);

/// <summary>The bytes that are appended to a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Agent">Its leader.</param>
/// <param name="BytesPerSecond">The rate.</param>
/// <param name="HotSince">Since when it is hot. Null if it is not.</param>
/// <param name="LargestKeyShare">The largest key's share of the bytes, 0 to 1. 0 without keys. Null until a hot partition is sampled.</param>
public sealed record PartitionLoadInfo(TopicPartition Partition, string Agent, long BytesPerSecond, DateTimeOffset? HotSince, double? LargestKeyShare)
{
    /// <summary>Whether the partition is hot.</summary>
    [JsonPropertyName("hot")]
    public bool IsHot => HotSince is not null;

    /// <summary>Whether one key has half the bytes or more. A split does not help then, because a key stays in one partition.</summary>
    [JsonIgnore]
    public bool HasDominantKey => LargestKeyShare >= 0.5;
}

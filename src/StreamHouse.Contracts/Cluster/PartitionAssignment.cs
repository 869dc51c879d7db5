using StreamHouse.Client;

namespace StreamHouse.Contracts.Cluster;

/// <summary>A partition with its leader and its state.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="State">Its state.</param>
/// <param name="Leader">The agent that leads it. Null if none does.</param>
/// <param name="LeaderEpoch">The epoch of its lease.</param>
/// <param name="Since">When this server first saw the state.</param>
/// <param name="MayBeOlder">The state may be older than <paramref name="Since"/>, because this server did not see it begin.</param>
public sealed record PartitionAssignment(
    Client.TopicPartition Partition, AssignmentState State, string? Leader, long LeaderEpoch, DateTimeOffset Since, bool MayBeOlder)
{
    /// <summary>The agent that leads it next. Null if it stays, or if no agent can take it.</summary>
    public string? Target { get; init; }

    /// <summary>The agent that an operator has chosen. Null if the cluster chooses.</summary>
    public string? PinnedTo { get; init; }

    /// <summary>The agent that the balancer has chosen. Null if it has chosen none, or if that agent cannot lead now.</summary>
    public string? BalancedTo { get; init; }

    /// <summary>Why it moves, is offline, or is not with the agent that it is pinned to. Null otherwise.</summary>
    public string? Reason { get; init; }

    /// <summary>The replicas of a quorum partition. Null for other durabilities.</summary>
    public PartitionReplicas? Replicas { get; init; }
}

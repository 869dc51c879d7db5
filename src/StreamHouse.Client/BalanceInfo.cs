using System.Text.Json.Serialization;

namespace StreamHouse.Client;

/// <summary>The balancer's plan and its past.</summary>
/// <param name="IsOn">Whether the cluster has the setting <c>balance=load</c>.</param>
/// <param name="Summary">Why there is a plan or none.</param>
/// <param name="Planned">What it would do now.</param>
/// <param name="Made">Its last steps, newest first.</param>
public sealed record BalanceInfo(
    [property: JsonPropertyName("on")] bool IsOn, string Summary, IReadOnlyList<BalanceStepInfo> Planned, IReadOnlyList<BalanceStepInfo> Made);

/// <summary>What a step of the balancer changes.</summary>
public enum BalanceStepKind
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
/// <param name="Kind">What changes.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The agent that is relieved.</param>
/// <param name="To">The agent that gets the load. Null for a split.</param>
/// <param name="BytesPerSecond">The partition's load.</param>
/// <param name="Reason">Why.</param>
/// <param name="At">When the step was made. Null if it is only planned.</param>
public sealed record BalanceStepInfo(
    [property: JsonPropertyName("action")] BalanceStepKind Kind, TopicPartition Partition, string From, string? To, long BytesPerSecond,
    string Reason, DateTimeOffset? At);

using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Stores the loads of agents, and the steps of the balancer.</summary>
public interface IBalanceStore
{
    /// <summary>Replaces the load in a session. Does not raise the cluster's version. Has no effect if the session has ended.</summary>
    Task ReportLoadAsync(Guid incarnation, MeasuredLoad load, CancellationToken ct);

    /// <summary>Lists the last report of each session of an agent group.</summary>
    Task<IReadOnlyList<ReportedLoad>> ListLoadsAsync(string agentGroup, CancellationToken ct);

    /// <summary>Lists the steps of an agent group, newest first.</summary>
    /// <param name="agentGroup">The agent group.</param>
    /// <param name="count">How many steps to list, whatever their age.</param>
    /// <param name="within">Further steps are listed if they are younger than this.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<IReadOnlyList<StoredStep>> ListStepsAsync(string agentGroup, int count, TimeSpan within, CancellationToken ct);

    /// <summary>Makes all steps of a plan or none, and adds them to the history. The history keeps the newest 2,000 steps.</summary>
    /// <returns>False if the plan's author is no longer the balancer, or if anything that the plan relies on has changed.</returns>
    Task<bool> StorePlanAsync(BalancePlan plan, CancellationToken ct);
}

/// <summary>What an agent has measured in one interval.</summary>
/// <param name="Window">The length of the interval.</param>
/// <param name="Layout">A hash of the agents and of the placed partitions at its start.</param>
/// <param name="LedBytesPerSecond">What was appended to all partitions that the agent leads.</param>
/// <param name="FollowedBytesPerSecond">What its replicas took from other leaders.</param>
/// <param name="Busiest">Its busiest partitions, busiest first.</param>
public sealed record MeasuredLoad(
    TimeSpan Window, long Layout, long LedBytesPerSecond, long FollowedBytesPerSecond, IReadOnlyList<MeasuredPartition> Busiest);

/// <summary>The load of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="BytesPerSecond">What was appended to it.</param>
/// <param name="Heat">Null unless it is hot.</param>
public sealed record MeasuredPartition(TopicPartition Partition, long BytesPerSecond, PartitionHeat? Heat = null);

/// <summary>The state of a hot partition.</summary>
/// <param name="HotFor">How long it has been hot.</param>
/// <param name="UnsplitFor">The part of that time since the topic's last split.</param>
/// <param name="TopicPartitions">The topic's number of partitions in that part.</param>
/// <param name="LargestKeyShare">The largest key's share of the bytes. 0 if no record has a key. Null if none could be sampled.</param>
public sealed record PartitionHeat(TimeSpan HotFor, TimeSpan UnsplitFor, int TopicPartitions, double? LargestKeyShare);

/// <summary>A stored load.</summary>
/// <param name="Incarnation">The process that has measured it.</param>
/// <param name="Agent">Its name.</param>
/// <param name="Load">The load.</param>
/// <param name="At">When it was stored, by the store's clock.</param>
/// <param name="Age">The time since then. Negative if that clock was set back.</param>
public sealed record ReportedLoad(Guid Incarnation, string Agent, MeasuredLoad Load, DateTimeOffset At, TimeSpan Age);

/// <summary>A step of the balancer.</summary>
/// <param name="Action">What changes.</param>
/// <param name="Partition">The partition.</param>
/// <param name="TopicName">The name of its topic, which the history keeps after a deletion.</param>
/// <param name="From">The agent that is relieved.</param>
/// <param name="To">The agent that gets the load. Null for a split.</param>
/// <param name="BytesPerSecond">The partition's load.</param>
/// <param name="Reason">Why, as a sentence.</param>
public sealed record BalanceStep(
    Client.BalanceStepKind Action, TopicPartition Partition, string TopicName, string From, string? To, long BytesPerSecond, string Reason)
{
    /// <summary>Why the server has refused this split. Null for a step that was made.</summary>
    public string? Refusal { get; init; }
}

/// <summary>A step in the history.</summary>
/// <param name="Number">Counts the steps of the agent group, from 1.</param>
/// <param name="Step">The step.</param>
/// <param name="At">When it was stored, by the store's clock.</param>
/// <param name="Age">The time since then. Negative if that clock was set back.</param>
public sealed record StoredStep(long Number, BalanceStep Step, DateTimeOffset At, TimeSpan Age);

/// <summary>A change of a lease row. The row must have no pin.</summary>
/// <param name="Lease">The partition, with the epoch that its row must have.</param>
/// <param name="Agent">The new <see cref="Lease.BalancedAgent"/>.</param>
/// <param name="Replicas">The new replicas, or null if they stay.</param>
public sealed record BalancedRow(HeldLease Lease, string Agent, ReplicaChange? Replicas);

/// <summary>Steps that the balancer makes together.</summary>
/// <param name="AgentGroup">The agent group.</param>
/// <param name="Author">The balancer's incarnation.</param>
/// <param name="Shard">The first group shard, whose lease the author must hold. Null for a unified server.</param>
/// <param name="After">The number that the newest step in the history must have, or 0.</param>
/// <param name="Steps">The steps.</param>
/// <param name="Rows">Their changes. If there are any, the agent group must have <c>balance=load</c>.</param>
public sealed record BalancePlan(
    string AgentGroup, Guid Author, HeldLease? Shard, long After, IReadOnlyList<BalanceStep> Steps, IReadOnlyList<BalancedRow> Rows);

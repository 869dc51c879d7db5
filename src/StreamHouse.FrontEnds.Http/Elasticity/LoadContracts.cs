using System.Text.Json;
using StreamHouse.Contracts.Elasticity;

namespace StreamHouse.FrontEnds.Http.Elasticity;

/// <summary>The agents' last reports of their load.</summary>
/// <param name="HotBytesPerSecond">A partition is hot when it stays above this rate. 0 if none ever is.</param>
/// <param name="Agents">The agents, by name.</param>
/// <param name="Partitions">Only the busiest partitions of each agent. The busiest comes first.</param>
internal sealed record LoadList(long HotBytesPerSecond, IReadOnlyList<LoadedAgent> Agents, IReadOnlyList<LoadedPartition> Partitions)
{
    public static LoadList Of(LoadReport report) => new(
        report.HotBytesPerSecond,
        [.. report.Agents.Select(a => new LoadedAgent(a.Agent, a.BytesPerSecond, a.FollowedBytesPerSecond, a.WeightedBytesPerSecond, a.ReportedAt))],
        [
            .. report.Partitions.Select(p => new LoadedPartition(
                p.Partition.Topic, p.Partition.Partition, p.Agent, p.BytesPerSecond, p.HotSince is not null, p.HotSince, p.LargestKeyShare)),
        ]);
}

/// <summary>The bytes that an agent takes.</summary>
/// <param name="Agent">Its name.</param>
/// <param name="BytesPerSecond">The total, including the followed bytes.</param>
/// <param name="FollowedBytesPerSecond">What its replicas take from other leaders.</param>
/// <param name="WeightedBytesPerSecond">The load that the balancer evens out. A followed byte counts half.</param>
/// <param name="ReportedAt">The end of the measured time.</param>
internal sealed record LoadedAgent(
    string Agent, long BytesPerSecond, long FollowedBytesPerSecond, long WeightedBytesPerSecond, DateTimeOffset ReportedAt);

/// <summary>The bytes that are appended to a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Agent">Its leader.</param>
/// <param name="BytesPerSecond">The rate.</param>
/// <param name="Hot">Whether it is hot.</param>
/// <param name="HotSince">Since when.</param>
/// <param name="LargestKeyShare">The largest key's share of the bytes, 0 to 1. 0 without keys. Missing until a hot partition is sampled.</param>
internal sealed record LoadedPartition(
    string Topic, int Partition, string Agent, long BytesPerSecond, bool Hot, DateTimeOffset? HotSince = null, double? LargestKeyShare = null);

/// <summary>The balancer's plan and its past.</summary>
/// <param name="On">Whether the cluster has the setting <c>balance=load</c>.</param>
/// <param name="Summary">Why there is a plan or none.</param>
/// <param name="Planned">What it would do now.</param>
/// <param name="Made">Its last steps, newest first.</param>
internal sealed record BalancePlan(bool On, string Summary, IReadOnlyList<BalancerStep> Planned, IReadOnlyList<BalancerStep> Made)
{
    public static BalancePlan Of(BalanceReport report) =>
        new(report.IsOn, report.Summary, [.. report.Planned.Select(BalancerStep.Of)], [.. report.Made.Select(BalancerStep.Of)]);
}

/// <summary>A step of the balancer.</summary>
/// <param name="Action"><c>move-partition</c>, <c>move-leader</c>, <c>move-replica</c> or <c>split-topic</c>.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="BytesPerSecond">The partition's load.</param>
/// <param name="Reason">Why.</param>
/// <param name="From">The agent that is relieved.</param>
/// <param name="To">The agent that gets the load. A split has none.</param>
/// <param name="At">When the step was made. Missing if it is only planned.</param>
internal sealed record BalancerStep(
    string Action, string Topic, int Partition, long BytesPerSecond, string Reason, string From, string? To = null, DateTimeOffset? At = null)
{
    public static BalancerStep Of(BalanceMove move) => new(
        JsonNamingPolicy.KebabCaseLower.ConvertName(move.Action.ToString()), move.Partition.Topic, move.Partition.Partition, move.BytesPerSecond,
        move.Reason, move.From, move.To, move.At);
}

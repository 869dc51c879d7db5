using StreamHouse.Client;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using LaggingGroup = StreamHouse.Contracts.Insight.LaggingGroup;

namespace StreamHouse.Services.Insight;

/// <summary>The state and the last minutes of a fleet.</summary>
/// <param name="ClusterVersion">Changes when a server, a topic or a lease changes.</param>
internal sealed record Overview(
    FleetHealth Health, ActivityPoint Now, IReadOnlyList<ServerOverview> Servers, IReadOnlyList<LaggingGroup> LaggingGroups,
    DailyCostInfo? CostPerDay,
    int Topics, int Partitions, int OfflinePartitions, int MovingPartitions, long ClusterVersion, IReadOnlyList<ActivityPoint> History);

/// <summary>The traffic, the latency of appends and the lag of all groups at one time.</summary>
internal sealed record ActivityPoint(DateTime Time, Traffic PerSecond, double? P50Ms, double? P99Ms, long? Lag);

/// <summary>A server and what it leads. <c>PerSecond</c> is null if it does not respond.</summary>
internal sealed record ServerOverview(
    string Agent, string Role, AgentState State, string Zone, string AgentGroup, string Version, bool IsAlone, int Partitions, int GroupShards,
    Traffic? PerSecond, string? Fault);

/// <summary>The health of all servers together.</summary>
internal sealed record FleetHealth(HealthState State, IReadOnlyList<FleetCheck> Checks)
{
    /// <summary>Work that is left to the operator, such as paused retention. It does not change the state.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>The topics that have traffic, the busiest first.</summary>
internal sealed record TopicRates(IReadOnlyList<TopicRate> Topics);

/// <summary>Where the time of appends went. <c>SilentAgents</c> do not respond, so their newest appends are missing.</summary>
internal sealed record LatencyReport(
    long Appends, IReadOnlyList<LatencyPercentile> Percentiles, IReadOnlyList<SlowestAppend> Slowest, IReadOnlyList<string> SilentAgents,
    IReadOnlyList<LatencyPoint> History);

/// <summary>The steps of an append in milliseconds.</summary>
internal sealed record AppendTimes(double Total, double Queue, double LogSync, double Upload, double Commit, double Answer)
{
    public static AppendTimes Of(in AppendSteps s) =>
        new(s.Total / 1000.0, s.Queue / 1000.0, s.LogSync / 1000.0, s.Upload / 1000.0, s.Commit / 1000.0, s.Answer / 1000.0);
}

/// <summary>The mean steps of the appends at a percentile of the total time.</summary>
internal sealed record LatencyPercentile(double Percentile, AppendTimes Ms);

/// <summary>The 99th percentile of one step. <c>Ms</c> is null if there was no append.</summary>
internal sealed record LatencyPoint(DateTime Time, AppendTimes? Ms);

/// <summary>One of the slowest appends.</summary>
internal sealed record SlowestAppend(
    DateTime Time, string Agent, string Topic, int Partition, long Offset, int Records, int Bytes, AckDurability Durability, AppendTimes Ms);

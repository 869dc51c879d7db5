using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client.Administration;

/// <summary>Converts the messages of the insight service to the client's types.</summary>
internal static class InsightConversions
{
    public static OverviewInfo ToOverview(GetOverviewResponse overview) => new(
        ToHealth(overview.Health), ToPoint(overview.Now), [.. overview.History.Select(ToPoint)], [.. overview.Servers.Select(ToServer)],
        [.. overview.LaggingGroups.Select(g => new LaggingGroup(g.Group, g.Lag))],
        overview.CostPerDay is { } cost ? new DailyCostInfo(cost.Currency, cost.Puts, cost.Gets, cost.Storage, cost.CrossZone) : null)
    {
        Topics = overview.Topics,
        Partitions = overview.Partitions,
        OfflinePartitions = overview.OfflinePartitions,
        MovingPartitions = overview.MovingPartitions,
        ClusterVersion = overview.ClusterVersion,
    };

    public static FleetHealthInfo ToHealth(FleetHealth health) => new(
        Known((FleetHealthState)health.State), [.. health.Checks.Select(c => new FleetCheck(c.Name, NullIfEmpty(c.Error), [.. c.Agents]))])
    {
        Warnings = health.Warnings,
    };

    public static TrafficInfo ToTraffic(TrafficRate rate) => new(rate.RecordsIn, rate.BytesIn, rate.RecordsOut, rate.BytesOut);

    public static LatencyInfo ToLatency(GetLatencyResponse latency) => new(
        latency.Appends, [.. latency.Percentiles.Select(p => new LatencyPercentile(p.Percentile_, ToTimes(p.Times)))],
        [.. latency.History.Select(p => new LatencyPoint(ToTime(p.TimeMs), p.Times is null ? null : ToTimes(p.Times)))],
        [
            .. latency.Slowest.Select(a => new SlowAppendInfo(
                ToTime(a.TimeMs), a.Agent, ToPartition(a.Partition), a.Offset, a.Records, a.Bytes, (RecordDurability)a.Durability, ToTimes(a.Times))),
        ],
        [.. latency.SilentAgents]);

    public static TimelineInfo ToTimeline(GetTimelineResponse timeline) => new(
        ToTime(timeline.SinceMs),
        [
            .. timeline.Events.Select(e => new TimelineEvent(
                ToTime(e.TimeMs), Known((TimelineEventKind)e.Kind), e.Agent, NullIfEmpty(e.FromAgent), e.Partitions,
                [.. e.Examples.Select(ToPartition)])),
        ]);

    private static TimeSpan ToSpan(double ms) => TimeSpan.FromTicks((long)Math.Round(ms * TimeSpan.TicksPerMillisecond));

    private static AppendStepTimes ToTimes(AppendTimes ms) =>
        new(ToSpan(ms.Queue), ToSpan(ms.LogSync), ToSpan(ms.Upload), ToSpan(ms.Commit), ToSpan(ms.Answer));

    private static ActivityPoint ToPoint(GetOverviewResponse.Types.Point point) => new(
        ToTime(point.TimeMs), ToTraffic(point.PerSecond), point.HasP50Ms ? ToSpan(point.P50Ms) : null, point.HasP99Ms ? ToSpan(point.P99Ms) : null,
        point.HasLag ? point.Lag : null);

    private static ServerOverview ToServer(GetOverviewResponse.Types.Server server) => new(
        server.Agent, server.IsApi ? AgentRole.Api : AgentRole.Agent, Known((AgentState)server.State), server.Partitions, server.GroupShards,
        server.PerSecond is null ? null : ToTraffic(server.PerSecond), NullIfEmpty(server.Fault))
    {
        Zone = server.Zone, AgentGroup = server.AgentGroup, Version = server.Version, IsAlone = server.IsAlone, IsCold = server.IsCold,
    };
}

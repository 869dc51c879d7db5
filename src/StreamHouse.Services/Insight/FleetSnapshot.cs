using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Listening;

namespace StreamHouse.Services.Insight;

/// <summary>A server with its report, or with the reason why it has none.</summary>
internal sealed record ServerState(AgentSummary Agent, ServerReport? Report, string? Error)
{
    public string Name => Agent.Node.AgentId;
}

/// <summary>The data of one round. It computes each report once, and all callers share it. Thread-safe.</summary>
/// <param name="cluster">The cluster in numbers.</param>
/// <param name="servers">The servers.</param>
/// <param name="samples">The samples of all servers together, the oldest first.</param>
/// <param name="newest">The newest step that is complete.</param>
/// <param name="timeline">The changes of the cluster.</param>
/// <param name="nodes">The nodes of a Raft cluster, or null.</param>
internal sealed class FleetSnapshot(
    ClusterSummary cluster, IReadOnlyList<ServerState> servers, ActivitySample[] samples, long newest, Timeline timeline, NodesReport? nodes)
{
    private const int GroupsMax = 10;
    private const int SlowestMax = 20;

    private static readonly double[] Percentiles = [50, 90, 99, 99.9];

    // Most samples outlive many snapshots.
    private static readonly ConditionalWeakTable<ActivitySample, ActivityPoint> Points = [];

    private readonly ConcurrentDictionary<int, Overview> _overviews = new();
    private readonly ConcurrentDictionary<(int Minutes, AckDurability? Durability), LatencyReport> _latencies = new();
    private IReadOnlyList<TopicRate>? _rates;

    public Timeline Timeline => timeline;

    public FleetHealth Health { get; } = FleetChecks.Judge(cluster, servers, nodes);

    /// <summary>The traffic of all topics that have some, the busiest first.</summary>
    public IReadOnlyList<TopicRate> Rates => _rates ??=
    [
        .. TopicRate.Rank(Activities.SelectMany(a => a.Topics)
            .GroupBy(t => t.Topic, (topic, parts) => new TopicRate(topic, Sum(parts.Select(p => p.PerSecond))))),
    ];

    private IEnumerable<ServerActivity> Activities => servers.Select(s => s.Report?.Activity).OfType<ServerActivity>();

    // The parts of the leaders lack the partitions of a dead server until new leaders have measured them, so the whole comes first.
    private IEnumerable<LaggingGroup> Groups =>
        Activities.FirstOrDefault(a => a.WholeGroups is not null)?.WholeGroups ?? Activities.SelectMany(a => a.Groups);

    /// <summary>Returns the overview without the cost.</summary>
    public Overview OverviewOf(int minutes) => _overviews.GetOrAdd(minutes, m => new Overview(
        Health, Now(), [.. servers.Select(Describe)], LaggingGroup.Rank(Groups, GroupsMax), CostPerDay: null,
        cluster.Topics, cluster.Partitions, cluster.Offline, cluster.Moving, cluster.Version,
        [.. Last(StepsOf(m)).Select(s => Points.GetValue(s, static s => PointOf(s.End, s.PerSecond, s.Latency, LagOf(s))))]));

    /// <summary>Returns the health for a caller who may not see all topics.</summary>
    public FleetHealth HealthFor(Func<string, bool> maySee) => cluster.FragileTopics.All(maySee) ? Health
        : FleetChecks.Judge(cluster with { FragileTopics = [.. cluster.FragileTopics.Where(maySee), "some that you may not see"] }, servers, nodes);

    /// <summary>Returns the groups with the largest lag among those that a caller may see.</summary>
    public IReadOnlyList<LaggingGroup> RankGroups(Func<string, bool> maySee) => LaggingGroup.Rank(Groups.Where(g => maySee(g.Group)), GroupsMax);

    public LatencyReport LatencyOf(int minutes, AckDurability? durability) =>
        _latencies.GetOrAdd((minutes, durability), key => Analyse(Last(StepsOf(key.Minutes)), key.Durability));

    private static long? LagOf(ActivitySample sample) => sample.WholeLag ?? sample.Lag;

    private static int StepsOf(int minutes) => minutes * 60 / ActivitySample.StepSeconds;

    private static Traffic Sum(IEnumerable<Traffic> parts) => parts.Aggregate(default(Traffic), static (sum, part) => sum.Add(part));

    private static LatencyBucket[] Merge(IEnumerable<LatencyBucket> buckets)
    {
        LatencyHistogram all = new();
        all.Add(buckets);
        return all.Take();
    }

    private static ActivityPoint PointOf(DateTimeOffset time, Traffic perSecond, IReadOnlyList<LatencyBucket> latency, long? lag) =>
        new(time.UtcDateTime, perSecond, TimesAt(latency, 50)?.Total, TimesAt(latency, 99)?.Total, lag);

    private static AppendTimes? TimesAt(IReadOnlyList<LatencyBucket> latency, double percentile) =>
        LatencyHistogram.At(latency, percentile) is { } steps ? AppendTimes.Of(steps) : null;

    private ServerOverview Describe(ServerState server)
    {
        Session session = server.Agent.Node.Session;
        return new ServerOverview(
            server.Name, session.IsCold ? "cold" : session.Capacity == 0 ? "api" : "agent", server.Agent.State, session.Zone, session.AgentGroup,
            session.IsAlone ? ServerIdentity.Version : session.Version, session.IsAlone, server.Agent.Partitions, server.Agent.GroupShards,
            server.Report?.Activity.PerSecond,
            server.Error ?? FleetChecks.Of(server).FirstOrDefault(c => c.Error is not null)?.Error ?? FleetChecks.ExplainClock(server, servers));
    }

    private ActivitySample[] Last(int steps) => Array.FindAll(samples, s => s.Step > newest - steps);

    private ActivityPoint Now()
    {
        ActivitySample[] recent = Last(ActivitySample.RecentSteps);
        return PointOf(
            DateTimeOffset.FromUnixTimeSeconds((newest + 1) * ActivitySample.StepSeconds), Sum(Activities.Select(a => a.PerSecond)),
            Merge(recent.SelectMany(s => s.Latency)), recent is [.., var last] ? LagOf(last) : null);
    }

    private LatencyReport Analyse(ActivitySample[] window, AckDurability? durability)
    {
        IReadOnlyList<LatencyBucket>[] steps = Array.ConvertAll(
            window, s => durability is null ? s.Latency : [.. s.Latency.Where(b => b.Durability == durability)]);
        LatencyBucket[] all = Merge(steps.SelectMany(buckets => buckets));
        IEnumerable<SlowestAppend> slowest = window.SelectMany(s => s.Slowest).Where(a => durability is null || a.Durability == durability)
            .OrderByDescending(a => a.Steps.Total).Take(SlowestMax).Select(a => new SlowestAppend(
                a.Time.UtcDateTime, a.Agent, a.Topic, a.Partition, a.Offset, a.Records, a.Bytes, a.Durability, AppendTimes.Of(a.Steps)));
        return new LatencyReport(
            all.Sum(b => b.Appends), all.Length == 0 ? [] : Array.ConvertAll(Percentiles, p => new LatencyPercentile(p, TimesAt(all, p)!)),
            [.. slowest], [.. servers.Where(s => s.Report is null).Select(s => s.Name)],
            [.. window.Select((s, i) => new LatencyPoint(s.End.UtcDateTime, TimesAt(steps[i], 99)))]);
    }
}

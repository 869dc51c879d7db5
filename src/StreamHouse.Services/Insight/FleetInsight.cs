using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Health;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using TimelineEvent = StreamHouse.Contracts.Cluster.TimelineEvent;

namespace StreamHouse.Services.Insight;

/// <summary>
/// Reports what all servers of the agent group have done lately. It asks them only while clients ask, and at most once a second, however many
/// clients there are. See docs/internals/decisions/0026.
/// </summary>
internal sealed class FleetInsight
{
    private const int MinutesDefault = 5;
    private const int DaysPerMonth = 30;

    private static readonly TimeSpan RoundAge = TimeSpan.FromSeconds(1);

    /// <summary>A check of the bucket is a request that costs money.</summary>
    private static readonly TimeSpan HealthAge = TimeSpan.FromSeconds(5);

    /// <summary>The cost takes a scan of the manifest.</summary>
    private static readonly TimeSpan CostAge = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CostWaitMax = TimeSpan.FromMilliseconds(300);

    private readonly IBroker _broker;
    private readonly TimeProvider _clock;
    private readonly Reused<FleetSnapshot> _snapshot;
    private readonly Reused<HealthReport> _health;
    private readonly Reused<DailyCostInfo?> _cost;
    private readonly MirrorHealth _mirrors;
    private volatile DailyCostInfo? _lastCost;

    /// <param name="broker">This server.</param>
    /// <param name="probe">Checks its stores.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="peers">Asks the other servers. Null if there are none.</param>
    /// <param name="nodes">The nodes of a Raft cluster, or null.</param>
    public FleetInsight(IBroker broker, ReadinessProbe probe, TimeProvider clock, IReportingPeers? peers = null, INodeAdmin? nodes = null)
    {
        (_broker, _clock) = (broker, clock);
        _snapshot = new(new FleetCollector(broker, AskAsync, clock, nodes).CollectAsync, RoundAge, clock);
        _health = new(probe.CheckAsync, HealthAge, clock);
        _cost = new(MeasureCostAsync, CostAge, clock);
        _mirrors = new(broker, clock);

        Task<ServerReport> AskAsync(ClusterNode node, ReportQuery query) =>
            peers is null || node.Incarnation == broker.Server.Incarnation ? ReportAsync(query) : peers.ReadActivityAsync(node, query);
    }

    /// <summary>Reports on this server alone.</summary>
    public async Task<ServerReport> ReportAsync(ReportQuery query)
    {
        HealthReport health = await _health.ReadAsync();
        Timeline timeline = _broker.Cluster.Admin.ReadTimeline();
        return new ServerReport(
            _broker.Server.ReadActivity(query.AfterStep), health,
            timeline with { Events = [.. timeline.Events.Where(e => e.Time < query.TimelineBefore)] });
    }

    public async Task<Overview> ReadOverviewAsync(int? minutes, CancellationToken ct)
    {
        int length = InRange("minutes", minutes ?? MinutesDefault, 0, ActivitySample.KeptMinutes);
        Task cost = _cost.ReadAsync();
        FleetSnapshot snapshot = await ReadAsync(ct);
        if (_lastCost is null)
        {
            // The overview matters most when the metadata hangs.
            await cost.WaitAsync(CostWaitMax, _clock, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return snapshot.OverviewOf(length) with { CostPerDay = _lastCost };
    }

    /// <summary>Returns the overview with the warnings, as the caller may see them.</summary>
    public async Task<Overview> ReadOverviewAsync(Caller caller, int? minutes, CancellationToken ct)
    {
        Overview overview = await ReadOverviewAsync(minutes, ct);
        FleetSnapshot snapshot = await ReadAsync(ct);
        return overview with
        {
            Health = await JudgeAsync(snapshot, caller, ct),
            LaggingGroups = snapshot.RankGroups(group => caller.May(Right.DescribeGroup, group)),
        };
    }

    public async Task<FleetHealth> ReadHealthAsync(CancellationToken ct) => (await ReadAsync(ct)).Health;

    /// <summary>Returns the health with the warnings, as the caller may see them.</summary>
    public async Task<FleetHealth> ReadHealthAsync(Caller caller, CancellationToken ct) => await JudgeAsync(await ReadAsync(ct), caller, ct);

    /// <summary>Returns the traffic of the topics that the caller may describe. Without names, it returns that of the busiest.</summary>
    public async Task<TopicRates> ReadTopicRatesAsync(Caller caller, IEnumerable<string> names, int? limit, CancellationToken ct)
    {
        int count = InRange("limit", limit ?? 1000, 1, TopicRate.CountMax);
        HashSet<string> wanted = [.. names];
        IEnumerable<TopicRate> rates = (await ReadAsync(ct)).Rates.Where(r => wanted.Count == 0 || wanted.Contains(r.Topic));
        return new TopicRates([.. rates.Where(r => caller.May(Right.DescribeTopic, r.Topic)).Take(count)]);
    }

    public async Task<LatencyReport> ReadLatencyAsync(int? minutes, AckDurability? durability, CancellationToken ct)
    {
        int length = InRange("minutes", minutes ?? MinutesDefault, 1, ActivitySample.KeptMinutes);
        return (await ReadAsync(ct)).LatencyOf(length, durability);
    }

    /// <summary>Returns the latency with those of the slowest appends that the caller may see.</summary>
    public async Task<LatencyReport> ReadLatencyAsync(Caller caller, int? minutes, AckDurability? durability, CancellationToken ct)
    {
        LatencyReport all = await ReadLatencyAsync(minutes, durability, ct);
        return all with { Slowest = [.. all.Slowest.Where(append => caller.May(Right.DescribeTopic, append.Topic))] };
    }

    /// <summary>Returns the newest changes, with those of their examples that the caller may see.</summary>
    public async Task<(DateTimeOffset Since, IReadOnlyList<TimelineEvent> Events)> ReadTimelineAsync(Caller caller, int? limit, CancellationToken ct)
    {
        (DateTimeOffset since, IReadOnlyList<TimelineEvent> events) = await ReadTimelineAsync(limit, ct);
        return (since, [.. events.Select(e => e with { Examples = [.. e.Examples.Where(p => caller.May(Right.DescribeTopic, p.Topic))] })]);
    }

    /// <summary>Returns the newest changes of the cluster, the newest first.</summary>
    public async Task<(DateTimeOffset Since, IReadOnlyList<TimelineEvent> Events)> ReadTimelineAsync(int? limit, CancellationToken ct)
    {
        int count = InRange("limit", limit ?? 100, 1, Timeline.EventsMax);
        Timeline timeline = (await ReadAsync(ct)).Timeline;
        return (timeline.Since, [.. timeline.Events.Reverse().Take(count)]);
    }

    private static int InRange(string name, int value, int min, int max) => value >= min && value <= max
        ? value
        : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{name}' is {value}. It must be from {min} to {max}.");

    private static Func<string, bool> TopicsOf(Caller caller) => topic => caller.May(Right.DescribeTopic, topic);

    private Task<FleetHealth> JudgeAsync(FleetSnapshot snapshot, Caller caller, CancellationToken ct) =>
        _mirrors.AddToAsync(snapshot.HealthFor(TopicsOf(caller)) with { Warnings = Reminders.List(_broker.Topics, caller) }, TopicsOf(caller), ct);

    private Task<FleetSnapshot> ReadAsync(CancellationToken ct) => _snapshot.ReadAsync().WaitAsync(ct);

    private async Task<DailyCostInfo?> MeasureCostAsync()
    {
        try
        {
            CostInfo report = await _broker.Server.MeasureCostAsync(IServerInfo.CostHoursDefault, CancellationToken.None);
            return _lastCost = new DailyCostInfo(
                report.Currency, Daily(m => m.Puts), Daily(m => m.Gets), Daily(m => m.Storage), Daily(m => m.CrossZone));

            double Daily(Func<MonthlyCostInfo, double> part) => report.Topics.Sum(t => part(t.Monthly)) / DaysPerMonth;
        }
        catch (BrokerException)
        {
            // The check of the metadata shows the error.
            return _lastCost = null;
        }
    }
}

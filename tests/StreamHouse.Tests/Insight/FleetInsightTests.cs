using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Health;
using StreamHouse.Services.Insight;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Insight;

/// <summary>How one server adds up the reports of all.</summary>
public sealed class FleetInsightTests : IAsyncLifetime
{
    private readonly ManualTimeProvider _clock = new();
    private readonly FakeFleet _fleet;
    private readonly FakeServer _a;
    private readonly FakeServer _b;
    private EngineRig _engine = null!;
    private FleetInsight _insight = null!;

    public FleetInsightTests()
    {
        _fleet = new FakeFleet(_clock);
        (_a, _b) = (_fleet.Add("a", recordsPerSecond: 1, microseconds: 1000), _fleet.Add("b", recordsPerSecond: 10, microseconds: 50_000));
    }

    public async ValueTask InitializeAsync()
    {
        _engine = await EngineRig.StartAsync();
        IBroker broker = new FaultyBroker(_engine.Broker) { Admin = _fleet.Admin }.Broker;
        _insight = new FleetInsight(broker, new ReadinessProbe(broker, ReadinessTimes.Default, _clock), _clock, _fleet);
    }

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Nobody_is_asked_until_somebody_watches_and_then_a_hundred_watchers_share_one_round_with_full_history()
    {
        _clock.Advance(TimeSpan.FromHours(1));
        _a.Calls.ShouldBe(0);

        Overview[] overviews = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => _insight.ReadOverviewAsync(15, Ct)));
        LatencyReport latency = await _insight.ReadLatencyAsync(1, null, Ct);

        (_a.Calls, _b.Calls).ShouldBe((1, 1));
        overviews[99].History.ShouldBeSameAs(overviews[0].History);
        overviews[0].History.Count.ShouldBe(450);
        overviews[0].History.ShouldAllBe(p => p.PerSecond.RecordsIn == 11 && p.P50Ms == 1 && p.P99Ms == 50 && p.Lag == 10);
        overviews[0].LaggingGroups.ShouldBe([new LaggingGroup("g", 10)]);
        (latency.Appends, latency.Slowest.Count, latency.Slowest[^1].Agent, latency.Percentiles[^1].Ms.Upload).ShouldBe((60, 20, "b", 50));
        (await _insight.ReadLatencyAsync(1, AckDurability.Local, Ct)).Appends.ShouldBe(0);
    }

    [Fact]
    public async Task Server_that_hangs_delays_one_round_and_its_samples_count_once_when_it_is_back()
    {
        await RatesAfterAsync(seconds: 2);
        _b.Before = () => throw FakeServer.Silence;
        await RatesAfterAsync(seconds: 2);
        TaskCompletionSource resumed = new();
        _b.Before = () => resumed.Task;

        (await RatesAfterAsync(seconds: 2)).ShouldBe([11, 1, 1]);
        (await RatesAfterAsync(seconds: 2)).ShouldBe([11, 1, 1, 1]);

        _b.Calls.ShouldBe(3, "A call that hangs is not repeated.");
        FleetHealth health = await _insight.ReadHealthAsync(Ct);
        (health.State, health.Checks[0].Name, health.Checks[0].Agents.Single()).ShouldBe((HealthState.Degraded, "servers", "b"));
        (await _insight.ReadLatencyAsync(1, null, Ct)).SilentAgents.ShouldBe(["b"]);

        resumed.SetResult();
        _b.Node = _b.Node with { Session = _b.Node.Session with { Incarnation = Guid.NewGuid() } };
        (await RatesAfterAsync(seconds: 2)).ShouldBe([11, 11, 11, 11, 11]);
    }

    [Fact]
    public async Task Lag_does_not_fall_when_a_server_dies()
    {
        _a.WholeLag = 10;
        await RatesAfterAsync(seconds: 2);
        _b.Before = () => throw FakeServer.Silence;
        await RatesAfterAsync(seconds: 2);

        Overview overview = await _insight.ReadOverviewAsync(1, Ct);

        overview.History.Append(overview.Now).Select(point => point.Lag).ShouldBe([10, 10, 10]);
        overview.LaggingGroups.ShouldBe([new LaggingGroup("g", 10)]);
    }

    [Fact]
    public async Task Monitor_that_asks_once_a_minute_never_gets_the_failure_of_its_last_check()
    {
        _b.Before = () => throw FakeServer.Silence;
        await RatesAfterAsync(seconds: 2);
        _b.Before = async () => await Task.Yield();

        _clock.Advance(TimeSpan.FromMinutes(1));

        (await _insight.ReadHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
    }

    [Fact]
    public async Task History_of_a_dead_server_stays_and_a_slow_clock_makes_no_dip()
    {
        _b.ClockError = TimeSpan.FromSeconds(-3);
        (await RatesAfterAsync(seconds: 8)).ShouldBe([11, 11]);

        _fleet.Servers.Remove(_b);
        (await RatesAfterAsync(seconds: 2)).ShouldBe([11, 11, 1, 1, 1]);
    }

    [Fact]
    public async Task Fleet_is_degraded_while_an_agent_accepts_records_and_unavailable_without_one_or_without_a_leader()
    {
        HealthReport failing = new(HealthState.Unavailable, [new HealthCheck("objectStore", "403", null)]);
        FakeServer api = _fleet.Add("api", 0);
        api.Node = api.Node with { Session = api.Node.Session with { Capacity = 0 } };
        api.Health = new HealthReport(HealthState.Unavailable, [new HealthCheck(HealthCheck.Drain, "It is drained.", null)]);
        (await HealthAsync()).ShouldBe("Ready");

        _fleet.Offline = 2;
        (await HealthAsync()).ShouldBe("Unavailable partitions()");

        (_fleet.Offline, _a.Health, api.Health) = (0, failing, _a.Health);
        (await HealthAsync()).ShouldBe("Degraded objectStore(a)");

        _b.Health = failing;
        (await HealthAsync()).ShouldBe("Unavailable objectStore(a,b)");

        async Task<string> HealthAsync()
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            FleetHealth health = await _insight.ReadHealthAsync(Ct);
            return health.State
                + string.Concat(health.Checks.Where(c => c.Error is not null).Select(c => $" {c.Name}({string.Join(',', c.Agents)})"));
        }
    }

    [Fact]
    public async Task Timeline_begins_with_what_the_oldest_server_saw_before_this_one_started()
    {
        DateTimeOffset start = _clock.GetUtcNow();
        TimelineEvent old = new(start.AddHours(-2), TimelineKind.TakeOver, "b") { From = "x", Partitions = 1, Examples = [new("t", 3)] };
        TimelineEvent newer = new(start.AddMinutes(-1), TimelineKind.Left, "y");
        TimelineEvent seenByAll = new(start.AddSeconds(1), TimelineKind.Joined, "z");
        _a.Timeline = new Timeline(start.AddHours(-1), [newer, seenByAll]);
        _b.Timeline = new Timeline(start.AddHours(-3), [old, newer, seenByAll]);
        _fleet.OwnTimeline = new Timeline(start, [seenByAll]);
        await RatesAfterAsync(seconds: 2);
        _fleet.Servers.Remove(_b);
        await RatesAfterAsync(seconds: 2);

        (DateTimeOffset since, IReadOnlyList<TimelineEvent> events) = await _insight.ReadTimelineAsync(null, Ct);

        since.ShouldBe(start.AddHours(-3));
        events.Select(e => $"{e.Kind} {e.From}>{e.Agent}").ShouldBe(["Joined >z", "Left >y", "TakeOver x>b"]);
        events[2].Examples.ShouldBe(old.Examples);
    }

    private async Task<IEnumerable<double>> RatesAfterAsync(int seconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        return (await _insight.ReadOverviewAsync(1, Ct)).History.Select(p => p.PerSecond.RecordsIn);
    }
}

using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Hosting.Peers;
using StreamHouse.Services.Insight;
using StreamHouse.Tests.Support;
using LaggingGroup = StreamHouse.Contracts.Insight.LaggingGroup;

namespace StreamHouse.Tests.Insight;

/// <summary>Servers that report made-up figures. Their reports pass through the messages that real servers send.</summary>
internal sealed class FakeFleet(ManualTimeProvider clock) : IReportingPeers
{
    public List<FakeServer> Servers { get; } = [];

    public int Offline { get; set; }

    public Timeline OwnTimeline { get; set; } = new(clock.GetUtcNow(), []);

    public IClusterAdmin Admin => Proxy.Of<IClusterAdmin>((method, _) => method.Name switch
    {
        nameof(IClusterAdmin.Summarize) => Summarize(),
        nameof(IClusterAdmin.ReadTimeline) => OwnTimeline,
        _ => throw new NotSupportedException(),
    });

    public FakeServer Add(string name, double recordsPerSecond, long microseconds = 1000)
    {
        Servers.Add(new FakeServer(name, recordsPerSecond, microseconds, ActivitySample.StepBefore(clock.GetUtcNow()) + 1));
        return Servers[^1];
    }

    public ClusterSummary Summarize() => new(1, [.. Servers.Select(s => new AgentSummary(s.Node, AgentState.Running, 1, 0))], 1, 9, Offline, 0);

    public async Task<ServerReport> ReadActivityAsync(ClusterNode server, ReportQuery query)
    {
        FakeServer asked = Servers.Single(s => s.Node == server);
        asked.Calls++;
        await asked.Before();
        ServerReport report = ActivityMessages.Of(ActivityMessages.Of(asked.Report(clock.GetUtcNow() + asked.ClockError, query)));
        ServerActivity activity = report.Activity with
        {
            Samples = [.. report.Activity.Samples.Select(sample => sample with { WholeLag = asked.WholeLag })],
            WholeGroups = asked.WholeLag is { } lag ? [new LaggingGroup("g", lag)] : null,
        };
        return report with { Activity = activity };
    }
}

/// <summary>A server with a steady rate, one append in each step, and a lag of 5.</summary>
internal sealed class FakeServer(string name, double recordsPerSecond, long microseconds, long firstStep)
{
    public ClusterNode Node { get; set; } =
        new(new Session(Guid.NewGuid(), name, new Dictionary<string, string>()), 1, false, false, SessionReport.None);

    public int Calls { get; set; }

    public Func<Task> Before { get; set; } = () => Task.CompletedTask;

    /// <summary>What the asking server itself has measured in all partitions.</summary>
    public long? WholeLag { get; set; }

    public TimeSpan ClockError { get; set; }

    public HealthReport Health { get; set; } = new(HealthState.Ready, [new HealthCheck("objectStore", null, null)]);

    public Timeline Timeline { get; set; } = new(DateTimeOffset.MaxValue, []);

    public static BrokerException Silence => new(BrokerErrorCode.TimedOut, "It has not answered.");

    public ServerReport Report(DateTimeOffset now, ReportQuery query)
    {
        Traffic rate = new(recordsPerSecond, recordsPerSecond * 10, 0, 0);
        AppendSteps steps = new(0, 0, microseconds, 0, 0);
        LatencyHistogram histogram = new();
        histogram.Add(AckDurability.Object, steps);
        ActivitySample sample = new(0, rate, 5, histogram.Take(), [new SlowAppend(now, name, "t", 0, 0, 1, 10, AckDurability.Object, steps)]);
        long newest = ActivitySample.StepBefore(now);
        long first = Math.Max(Math.Max(firstStep, query.AfterStep + 1), newest - ActivitySample.KeptSteps + 1);
        List<ActivitySample> samples = [.. Enumerable.Range(0, (int)Math.Max(0, newest - first + 1)).Select(i => sample with { Step = first + i })];
        return new ServerReport(
            new ServerActivity(newest, samples, rate, [new TopicRate("t", rate)], [new LaggingGroup("g", 5)]), Health,
            Timeline with { Events = [.. Timeline.Events.Where(e => e.Time < query.TimelineBefore)] });
    }
}

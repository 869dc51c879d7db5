using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Insight;

namespace StreamHouse.Services.Insight;

/// <summary>Collects the new samples of all servers, in rounds. Rounds must not overlap.</summary>
/// <param name="broker">This server.</param>
/// <param name="ask">Asks a server, which may be this one.</param>
/// <param name="clock">The clock.</param>
/// <param name="nodes">The nodes of a Raft cluster, or null.</param>
internal sealed class FleetCollector(IBroker broker, Func<ClusterNode, ReportQuery, Task<ServerReport>> ask, TimeProvider clock, INodeAdmin? nodes)
{
    /// <summary>After a longer pause between rounds, an earlier failure of a server says nothing about it.</summary>
    private static readonly TimeSpan FailureAgeMax = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Source> _sources = [];
    private readonly FleetHistory _history = new();
    private Timeline? _earlier;
    private long _endedAt = clock.GetTimestamp();

    public async Task<FleetSnapshot> CollectAsync()
    {
        ClusterSummary cluster = broker.Cluster.Admin.Summarize();
        Timeline own = broker.Cluster.Admin.ReadTimeline();
        bool isResumed = clock.GetElapsedTime(_endedAt) > FailureAgeMax;
        Source[] sources = [.. cluster.Agents.Select(a => Ask(a.Node, own.Since, isResumed))];

        // A server that hangs delays one round. Later rounds do not wait for it, and use its response once it has arrived.
        await Task.WhenAll(sources.Where(s => s.Error is null).Select(s => s.Call!));
        List<ServerState> servers = [];
        for (int i = 0; i < sources.Length; i++)
        {
            servers.Add(new ServerState(cluster.Agents[i], await TakeAsync(sources[i], own.Since), sources[i].Error));
        }
        long now = ActivitySample.StepBefore(clock.GetUtcNow());
        ForgetOld(now, sources);
        _endedAt = clock.GetTimestamp();

        // The newest step counts when all servers have reported it. A clock that is far behind must not hold the others back.
        long newest = Math.Clamp(servers.Min(s => s.Report?.Activity.NewestStep) ?? now, now - ActivitySample.RecentSteps, now);
        return new FleetSnapshot(cluster, servers, _history.ReadUpTo(newest), newest, Join(own), nodes?.Current);
    }

    private Source Ask(ClusterNode node, DateTimeOffset timelineSince, bool isResumed)
    {
        // By name, because a process keeps its samples when it gets a new session.
        if (!_sources.TryGetValue(node.AgentId, out Source? source))
        {
            _sources[node.AgentId] = source = new Source();
        }
        if (isResumed || source.Incarnation != node.Incarnation)
        {
            (source.Incarnation, source.Call, source.Error) = (node.Incarnation, null, null);
        }
        source.Call ??= CallAsync(node, new ReportQuery(source.NewestStep, source.NewestStep == 0 ? timelineSince : DateTimeOffset.UnixEpoch));
        return source;
    }

    private async Task<(ServerReport? Report, string? Error)> CallAsync(ClusterNode node, ReportQuery query)
    {
        try
        {
            return (await ask(node, query), null);
        }
        catch (BrokerException e)
        {
            return (null, e.Message);
        }
    }

    private async Task<ServerReport?> TakeAsync(Source source, DateTimeOffset timelineSince)
    {
        if (source.Call is not { IsCompleted: true } call)
        {
            return null;
        }
        source.Call = null;
        (ServerReport? report, source.Error) = await call;
        if (report is null)
        {
            return null;
        }
        if (source.NewestStep == 0 && report.Timeline.Since < (_earlier?.Since ?? timelineSince))
        {
            _earlier = report.Timeline;
        }
        _history.Add(report.Activity.Samples);
        source.NewestStep = report.Activity.NewestStep;
        return report with { Activity = report.Activity with { Samples = [] } };
    }

    private void ForgetOld(long now, Source[] present)
    {
        foreach ((string agent, Source source) in _sources)
        {
            if (Math.Abs(now - source.NewestStep) > ActivitySample.KeptSteps && !present.Contains(source))
            {
                _sources.Remove(agent);
            }
        }
    }

    // The server that has run longest knows what happened before this one started.
    private Timeline Join(Timeline own)
    {
        if (_earlier is null)
        {
            return own;
        }
        TimelineEvent[] events = [.. _earlier.Events.Concat(own.Events).TakeLast(Timeline.EventsMax)];
        return new Timeline(events.Length < Timeline.EventsMax ? _earlier.Since : events[0].Time, events);
    }

    private sealed class Source
    {
        public Guid Incarnation { get; set; }

        /// <summary>The newest step that the history has of this server. 0 before its first report.</summary>
        public long NewestStep { get; set; }

        public Task<(ServerReport? Report, string? Error)>? Call { get; set; }

        /// <summary>Why the last call failed, or null.</summary>
        public string? Error { get; set; }
    }
}

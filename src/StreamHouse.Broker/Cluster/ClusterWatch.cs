using System.Runtime.CompilerServices;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using ClusterEvent = StreamHouse.Contracts.Cluster.ClusterEvent;

namespace StreamHouse.Broker.Cluster;

/// <summary>Turns reports of the cluster into events. All watchers share one report per interval. Without watchers it costs nothing.</summary>
/// <param name="describe">Returns the state of the cluster.</param>
/// <param name="interval">The time between two reports.</param>
/// <param name="clock">The clock.</param>
internal sealed class ClusterWatch(Func<Task<ClusterReport>> describe, TimeSpan interval, TimeProvider clock)
{
    private readonly Lock _lock = new();
    private Task<ClusterReport>? _report;
    private long _askedAt;

    /// <summary>See <see cref="IClusterAdmin.WatchAsync"/>.</summary>
    public async IAsyncEnumerable<IReadOnlyList<ClusterEvent>> WatchAsync([EnumeratorCancellation] CancellationToken ct)
    {
        IReadOnlyList<AgentReport>? known = null;
        while (true)
        {
            IReadOnlyList<AgentReport> agents = (await ReadAsync().WaitAsync(ct)).Agents;
            yield return Compare(known, agents, clock.GetUtcNow());
            known = agents;
            await Task.Delay(interval, clock, ct);
        }
    }

    // Losses come first, so that a restart reads as a loss and then a join.
    private static List<ClusterEvent> Compare(IReadOnlyList<AgentReport>? known, IReadOnlyList<AgentReport> agents, DateTimeOffset now)
    {
        Dictionary<Guid, AgentReport> gone = (known ?? []).ToDictionary(a => a.Node.Incarnation);
        List<ClusterEvent> events = [];
        foreach (AgentReport agent in agents)
        {
            if (!gone.Remove(agent.Node.Incarnation, out AgentReport? before))
            {
                events.Add(new ClusterEvent(known is null ? ClusterEventKind.Present : ClusterEventKind.Joined, now, agent));
            }
            else if (before.State != agent.State || (before.Fault is null) != (agent.Fault is null))
            {
                // Ignore the text of a fault, because each attempt names a different object.
                events.Add(new ClusterEvent(ClusterEventKind.Health, now, agent));
            }
        }
        return [.. gone.Values.Select(a => new ClusterEvent(ClusterEventKind.Lost, now, a)), .. events];
    }

    private Task<ClusterReport> ReadAsync()
    {
        lock (_lock)
        {
            // Timers can fire a little early.
            if (_report is null || (_report.IsCompleted && clock.GetElapsedTime(_askedAt) >= interval * 0.9))
            {
                (_askedAt, _report) = (clock.GetTimestamp(), describe());
            }
            return _report;
        }
    }
}

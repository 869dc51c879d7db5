using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Finds a third agent that passes on requests to an agent that this one cannot reach. Both may keep their partitions during such a cut, so a
/// transaction or a queue needs a way between them. It probes only while an agent does not answer. Thread-safe.
/// </summary>
public sealed class Detours
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly IRelayedCalls _calls;
    private readonly ClusterFollower _cluster;
    private readonly string _me;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly CancellationToken _stop;

    // The agents that are being probed, with their relays.
    private readonly ConcurrentDictionary<Guid, ClusterNode?> _suspects = new();

    internal Detours(IRelayedCalls calls, ClusterFollower cluster, string agentId, TimeProvider clock, ILogger logger, CancellationToken stop) =>
        (_calls, _cluster, _me, _clock, _logger, _stop) = (calls, cluster, agentId, clock, logger, stop);

    /// <summary>Returns the agent through which a request must go. Null for the direct way.</summary>
    public ClusterNode? FindRelay(ClusterNode server)
    {
        ArgumentNullException.ThrowIfNull(server);
        return _suspects.GetValueOrDefault(server.Incarnation);
    }

    /// <summary>Notes that a process has not answered.</summary>
    public void NoteSilence(Guid incarnation)
    {
        if (_cluster.View.Find(incarnation) is { Session.Capacity: > 0 } server && server.AgentId != _me && _suspects.TryAdd(incarnation, null))
        {
            _ = WatchAsync(server);
        }
    }

    private async Task WatchAsync(ClusterNode server)
    {
        try
        {
            for (int turn = 0; !_stop.IsCancellationRequested && _cluster.View.Find(server.Incarnation) is not null;)
            {
                ClusterNode? used = FindRelay(server);
                if ((used ?? ChooseRelay(server, turn++)) is not { } relay)
                {
                    return;
                }

                // A server that is only slow answers both probes or none.
                Task<string?> relayed = _calls.ProbeAsync(server, relay);
                if (await _calls.ProbeAsync(server, relay: null) is not { } reason)
                {
                    if (used is not null)
                    {
                        Log.ReachedAgain(_logger, server.AgentId);
                    }
                    return;
                }
                bool works = await relayed is null;
                _suspects[server.Incarnation] = works ? relay : null;
                if (works && used is null)
                {
                    Log.Detoured(_logger, server.AgentId, relay.AgentId, reason);
                }
                await Task.Delay(ProbeInterval, _clock, _stop);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // This process ends.
        }
        finally
        {
            _suspects.TryRemove(server.Incarnation, out _);
        }
    }

    // A server before 0.7 would answer the request itself.
    private ClusterNode? ChooseRelay(ClusterNode server, int turn) =>
        _cluster.View.Nodes.Where(n => n.Session.Capacity > 0 && n.AgentId != _me && n.AgentId != server.AgentId && !ClusterNode.IsOlder(n))
            .ToList() is [_, ..] able ? able[turn % able.Count] : null;
}

using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Watches the other processes of the cluster. It ends the session of a process that is proven dead, so that its partitions move within a second instead of
/// after the session's time-to-live. It also finds processes that cannot be reached.
/// </summary>
internal sealed class PeerKeeper(
    IPeerWatch peers, ISessionStore store, ClusterMembership options, TimeProvider clock, Action onDeath, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Peer> _watched = [];

    /// <summary>Watches the processes of a view, and no others.</summary>
    public void Follow(ClusterView view, Guid me)
    {
        List<Peer> begun = [];
        lock (_lock)
        {
            foreach ((Guid gone, Peer peer) in _watched.Where(w => view.Find(w.Key) is null).ToList())
            {
                _watched.Remove(gone);
                peer.Stop.Cancel();
            }
            foreach (ClusterNode node in view.Nodes.Where(n => n.Incarnation != me && !_watched.ContainsKey(n.Incarnation)))
            {
                Peer peer = new(node, clock.GetTimestamp());
                _watched.Add(node.Incarnation, peer);
                begun.Add(peer);
            }
            foreach (ClusterNode node in view.Nodes)
            {
                if (_watched.TryGetValue(node.Incarnation, out Peer? peer))
                {
                    peer.IsLeaving = node.IsDraining;
                }
            }
        }
        begun.ForEach(peer => _ = WatchAsync(peer));
    }

    /// <summary>The processes without a connection for a whole time-to-live.</summary>
    public IReadOnlyCollection<Guid> FindUnreachable()
    {
        lock (_lock)
        {
            return [.. _watched.Values
                .Where(p => p.LostAt is { } since && clock.GetElapsedTime(since) > options.SessionTimeToLive).Select(p => p.Node.Incarnation)];
        }
    }

    /// <summary>Ends all watches.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            foreach (Peer peer in _watched.Values)
            {
                peer.Stop.Cancel();
            }
            _watched.Clear();
        }
    }

    private async Task WatchAsync(Peer peer)
    {
        try
        {
            await peers.WatchAsync(peer.Node, isReachable => SetReachable(peer, isReachable), peer.Stop.Token);
            if (peer.IsLeaving)
            {
                // A stopping process closes its ports before it commits its last records. It ends its session itself.
                return;
            }
            await EndSessionAsync(peer);
            onDeath();
        }
        catch (OperationCanceledException)
        {
            // The process has left the cluster, or this one ends.
        }
    }

    // Repeat this until it succeeds. After an outage of the metadata, the session would otherwise last for two more times-to-live.
    private async Task EndSessionAsync(Peer peer)
    {
        while (true)
        {
            try
            {
                if (await store.CloseSessionAsync(peer.Node.Incarnation, peer.Stop.Token))
                {
                    Log.PeerDead(logger, peer.Node.Describe());
                }
                return;
            }
            catch (IOException)
            {
                await Task.Delay(RetryDelay, clock, peer.Stop.Token);
            }
        }
    }

    private void SetReachable(Peer peer, bool isReachable)
    {
        lock (_lock)
        {
            peer.LostAt = isReachable ? null : clock.GetTimestamp();
        }
    }

    private sealed class Peer(ClusterNode node, long since)
    {
        public ClusterNode Node { get; } = node;

        public CancellationTokenSource Stop { get; } = new();

        /// <summary>Whether the process drains, which it also does before it stops.</summary>
        public volatile bool IsLeaving;

        /// <summary>When the connection was lost, as a timestamp of the clock. Null while there is one.</summary>
        public long? LostAt { get; set; } = since;
    }
}

using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Liveness;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>All peers of a node. It passes their frames to the groups, and tells the groups which peers are alive.</summary>
/// <param name="fail">Stops the host.</param>
internal sealed class PeerNetwork(
    RaftHostOptions options, IHostPorts ports, NodeIdentity identity, IGroupInbox groups, ILogger logger, Action<Exception> fail)
    : ITransportEvents, IAsyncDisposable
{
    /// <summary>A constant for the core, because the greeting has already checked the real cluster id.</summary>
    public const ulong CoreClusterId = 1;

    private readonly Lock _lock = new();
    private readonly Lock _heartbeatLock = new();
    private readonly List<Task> _closing = [];
    private ImmutableArray<Peer> _peers = [];
    private volatile int _heartbeatMilliseconds = (int)(options.Tick * Pacemaker.IdleHeartbeatTicks).TotalMilliseconds;
    private volatile bool _isStalled;
    private bool _isDisposed;

    public IHostPorts Ports => ports;

    public bool IsAdmitted => identity.IsAdmitted;

    public IReadOnlyList<PeerStatus> Status => [.. _peers.Select(p => new PeerStatus(p.Id, p.Control.IsOpen, p.Liveness.IsAlive, p.Refusal))];

    /// <summary>False before admission and while the disk hangs. The node then sends only heartbeats, so that other nodes take over.</summary>
    private bool IsAble => identity.IsAdmitted && !_isStalled;

    public void Start()
    {
        Add(options.Peers);
        if (!identity.TryAdmit(acceptedBy: null, options.Peers.Count) && !IsAdmitted)
        {
            int needed = (options.Peers.Count / 2) + 1;
            logger.AwaitingAdmission(needed);
        }
    }

    public void Add(IEnumerable<KeyValuePair<NodeId, EndPoint>> addresses)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Peer[] added =
                [.. addresses.Select(a => new Peer(a.Value, identity.GreetingFor(a.Key), ports, this, new(options.Tick, () => OnLivenessChanged(a.Key))))];
            if (added.Any(p => p.Id.Value <= 0 || p.Id == options.Node || Find(p.Id) is not null))
            {
                throw new ArgumentException("The id of a new peer must be at least 1, and differ from the ids of this node and its other peers.");
            }
            _peers = _peers.AddRange(added);
            foreach (Peer peer in added)
            {
                peer.Control.Start();
                peer.Bulk.Start();
            }
        }
    }

    public void Remove(NodeId node)
    {
        lock (_lock)
        {
            Peer peer = Find(node) ?? throw new ArgumentException($"Node {node} is not a peer.");
            _peers = _peers.Remove(peer);
            _closing.RemoveAll(t => t.IsCompleted);
            _closing.Add(peer.DisposeAsync().AsTask());
        }
        groups.OnPeerChanged(node);
    }

    public Peer? Find(NodeId node)
    {
        foreach (Peer peer in _peers)
        {
            if (peer.Id == node)
            {
                return peer;
            }
        }
        return null;
    }

    public bool IsAlive(NodeId node) => Find(node) is { Liveness.IsAlive: true };

    /// <summary>Whether messages can travel in both directions.</summary>
    public bool IsReachable(NodeId node) => IsAble && Find(node) is { Liveness.IsAlive: true, Control.IsOpen: true };

    /// <summary>Queues an item until the next <see cref="Flush"/>. Returns false if it is dropped.</summary>
    public bool TrySend<T>(NodeId to, Lane lane, in T item)
        where T : struct, IOutgoing =>
        IsAble && Find(to) is { } peer && (lane == Lane.Bulk ? peer.Bulk : peer.Control).TrySend(item);

    public void Flush()
    {
        foreach (Peer peer in _peers)
        {
            peer.Control.Flush();
            peer.Bulk.Flush();
        }
    }

    /// <summary>Lets time pass for the peers, and sends the heartbeats if they are due.</summary>
    /// <param name="nextHeartbeat">The interval to announce, or null if no heartbeat is due.</param>
    public void Advance(TimeSpan elapsed, TimeSpan? nextHeartbeat, bool isDiskStalled)
    {
        bool hasChanged = _isStalled != isDiskStalled;
        (_isStalled, _heartbeatMilliseconds) = (isDiskStalled, (int?)nextHeartbeat?.TotalMilliseconds ?? _heartbeatMilliseconds);
        if (hasChanged && isDiskStalled)
        {
            logger.DiskStalled();
        }
        foreach (Peer peer in _peers)
        {
            if (nextHeartbeat is not null || hasChanged)
            {
                SendHeartbeat(peer);
            }
            if (hasChanged)
            {
                groups.OnPeerChanged(peer.Id);
            }
            peer.Liveness.Advance(elapsed);
        }
    }

    public async Task<Refusal?> OnGreetingAsync(Greeting greeting)
    {
        Peer? peer = Find(greeting.From);
        Refusal? refusal = await identity.CheckAsync(greeting, isPeer: peer is not null);
        if (refusal is null)
        {
            peer!.Control.RetryNow();
            peer.Bulk.RetryNow();
        }
        return refusal;
    }

    public bool OnFrame(NodeId from, ReadOnlySpan<byte> frame)
    {
        if (Find(from) is not { } peer)
        {
            return false;
        }
        peer.Liveness.OnFrame();
        for (FrameReader reader = new(frame); reader.RemainingBytes is var before and > 0;)
        {
            ItemKind kind = reader.ReadKind();
            if (kind == ItemKind.Heartbeat)
            {
                peer.Liveness.OnHeartbeat(reader.ReadHeartbeat());
                continue;
            }
            long group = reader.ReadNumber();
            if (kind == ItemKind.Nudge)
            {
                groups.OnNudge(group, from);
                continue;
            }
            Message message = reader.ReadMessage() with { ClusterId = CoreClusterId, From = from.Replica, To = options.Node.Replica };
            if (IsAdmitted)
            {
                groups.OnMessage(group, message, before - reader.RemainingBytes);
            }
        }
        return true;
    }

    public void OnAccepted(NodeId peer)
    {
        Find(peer)?.Refusal = null;
        bool isAdmittedNow = identity.TryAdmit(peer, _peers.Length);
        foreach (Peer other in _peers.Where(p => isAdmittedNow || p.Id == peer))
        {
            SendHeartbeat(other);
        }
        if (isAdmittedNow)
        {
            groups.OnAdmitted();
        }
        else
        {
            groups.OnPeerChanged(peer);
        }
    }

    public void OnRefused(NodeId peer, Refusal refusal)
    {
        if (refusal.IsWiped && !IsAdmitted)
        {
            fail(new InvalidDataException(refusal.Reason));
        }
        else if (Find(peer) is { } known && known.Refusal != refusal.Reason)
        {
            known.Refusal = refusal.Reason;
            if (options.LogsRefusals)
            {
                logger.Refused(peer.Value, refusal.Reason);
            }
        }
    }

    public void OnPortClosed(NodeId peer) => Find(peer)?.Liveness.OnPortClosed();

    public void OnFailed(Exception failure) => fail(failure);

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _closing.AddRange(_peers.Select(p => p.DisposeAsync().AsTask()));
            _peers = [];
        }
        await Task.WhenAll(_closing);
    }

    private void SendHeartbeat(Peer peer)
    {
        // Several threads send heartbeats. Without the lock, an outdated one could follow a newer one, and make the peer suspect this node.
        lock (_heartbeatLock)
        {
            peer.Control.TrySend(new OutgoingHeartbeat(new(IsAble, _heartbeatMilliseconds)));
        }
        peer.Control.Flush();
    }

    private void OnLivenessChanged(NodeId peer)
    {
        groups.OnPeerChanged(peer);
        if (IsAlive(peer))
        {
            logger.PeerAlive(peer.Value);
        }
        else
        {
            logger.PeerSuspected(peer.Value);
        }
    }
}

using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Liveness;
using StreamHouse.Raft.Hosting.Pooling;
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
    private readonly long _startedAt = ports.Clock.GetTimestamp();
    private ImmutableArray<Peer> _peers = [];
    private volatile int _heartbeatMilliseconds = (int)(options.Tick * Pacemaker.IdleHeartbeatTicks).TotalMilliseconds;
    private volatile bool _isStalled;
    private volatile bool _isDisposed;
    private volatile bool _isLeaving;
    private volatile bool _hasNews;

    /// <summary>Raised on any thread when a peer's liveness has changed, or whether it can serve. Handlers must not wait.</summary>
    public event Action? Changed;

    /// <summary>Null unless the host is managed.</summary>
    public Partners? Partners { get; private set; }

    public ImmutableArray<Peer> All => _peers;

    public IHostPorts Ports => ports;

    public NodeIdentity Identity => identity;

    public bool IsAdmitted => identity.IsAdmitted;

    public IReadOnlyList<PeerStatus> Status => [.. _peers.Select(p => new PeerStatus(p.Id, p.Control.IsOpen, p.Liveness.IsAlive, p.Refusal))];

    /// <summary>False before admission and while the disk hangs. The node then sends only heartbeats, so that other nodes take over.</summary>
    private bool IsAble => identity.IsAdmitted && !_isStalled && !_isLeaving;

    public void Start()
    {
        Partners = options.Managed is null ? null : new(options.Node, Link);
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
            Peer[] added = [.. addresses.Select(a => CreatePeer(a.Key, a.Value))];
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
        options.Managed?.Pool?.EndSeries(node);
        groups.OnPeerChanged(node);
    }

    /// <summary>Sends all peers a heartbeat at once, because its content has changed.</summary>
    public void AnnounceNow()
    {
        foreach (Peer peer in _peers)
        {
            SendHeartbeat(peer);
        }
    }

    /// <summary>Tells the peers that this node takes no further part. A port that the host shares with others does not close with it.</summary>
    public void Leave()
    {
        _isLeaving = true;
        AnnounceNow();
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
        Partners?.Advance(elapsed);
        TimeSpan now = ports.Clock.GetElapsedTime(_startedAt);
        foreach (Peer peer in _peers)
        {
            TimeSpan? interval = nextHeartbeat is { } next && peer.Plan is { } plan ? plan.Choose(now, next) : nextHeartbeat;
            peer.HeartbeatMilliseconds = (int?)interval?.TotalMilliseconds ?? peer.HeartbeatMilliseconds;
            if (interval is not null || hasChanged)
            {
                SendHeartbeat(peer);
            }
            if (hasChanged)
            {
                groups.OnPeerChanged(peer.Id);
            }
            peer.Liveness.Advance(elapsed);
        }
        RaiseChanged();
    }

    public async Task<Refusal?> OnGreetingAsync(Greeting greeting)
    {
        Peer? peer = Find(greeting.From);
        Refusal? refusal = options.Managed is null ? await identity.CheckAsync(greeting, isPeer: peer is not null) : identity.CheckChain(greeting);
        if (refusal is null)
        {
            peer?.Control.RetryNow();
            peer?.Bulk.RetryNow();
        }
        return refusal;
    }

    public bool OnFrame(NodeId from, ReadOnlySpan<byte> frame) => Dispatch(from, new(frame, options.Managed?.Pool, from));

    public Memory<byte>? TryRentFrame(NodeId from, int bytes) => options.Managed?.Pool?.TryRentFrame(from, bytes);

    public bool OnRentedFrame(NodeId from, ReadOnlyMemory<byte> frame) => Dispatch(from, new(frame.Span, options.Managed?.Pool, from) { Rented = frame });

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
        if (refusal.IsWiped && options.Managed is not null)
        {
            fail(identity.Condemn(refusal.Reason, isContradicted: false));
        }
        else if (refusal.IsWiped && !IsAdmitted)
        {
            fail(new InvalidDataException(refusal.Reason));
        }
        else if (Find(peer) is { } known && known.Refusal != refusal.Reason)
        {
            known.Refusal = refusal.Reason;
            if (options.LogsRefusals)
            {
                logger.Refused(options.NameOf(peer), refusal.Reason);
            }
        }
    }

    public void OnPortClosed(NodeId peer)
    {
        Find(peer)?.Liveness.OnPortClosed();
        RaiseChanged();
    }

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

    private Peer CreatePeer(NodeId node, EndPoint address) =>
        new(address, identity.GreetingFor(node), ports, this, new(options.Tick, () => OnLivenessChanged(node), options.Managed?.Pause ?? default))
        {
            Plan = options.Managed is null ? null : new(options.Tick),
            HeartbeatMilliseconds = _heartbeatMilliseconds,
        };

    private void Link(NodeId node, EndPoint? address)
    {
        lock (_lock)
        {
            if (Find(node) is { } known && !known.Address.Equals(address))
            {
                Remove(node);
                _hasNews = true;
            }
            if (address is not null && !_isDisposed && Find(node) is null)
            {
                Add([new(node, address)]);
            }
        }
    }

    private bool Dispatch(NodeId from, FrameReader reader)
    {
        Peer? peer = Find(from);
        if (peer is null && (options.Managed is null || _isDisposed))
        {
            return false;
        }
        peer?.Liveness.OnFrame();
        try
        {
            DispatchItems(from, ref reader);
        }
        finally
        {
            groups.OnFrameEnd();
        }
        return true;
    }

    private void DispatchItems(NodeId from, ref FrameReader reader)
    {
        while (reader.RemainingBytes is var before and > 0)
        {
            ItemKind kind = reader.ReadKind();
            if (kind == ItemKind.Heartbeat)
            {
                OnHeartbeat(from, reader.ReadHeartbeat());
                continue;
            }
            long group = reader.ReadNumber();
            if (kind == ItemKind.Nudge)
            {
                groups.OnNudge(group, from);
                continue;
            }
            Message message = reader.ReadMessage();
            try
            {
                message = message with { ClusterId = CoreClusterId, From = reader.ReadReplica(kind, from), To = reader.ReadReplica(kind, options.Node) };
                if (IsAdmitted)
                {
                    groups.OnMessage(group, message, before - reader.RemainingBytes);
                }
            }
            finally
            {
                EntrySlab.ReleaseAll(message.Entries.Span);
            }
        }
    }

    private void OnHeartbeat(NodeId from, Heartbeat heartbeat)
    {
        if (heartbeat.SharesGroup)
        {
            Partners?.OnWanted(from);
        }
        if (Find(from) is not { } peer)
        {
            return;
        }
        if (peer.CanServe != heartbeat.CanServe)
        {
            (peer.CanServe, _hasNews) = (heartbeat.CanServe, true);
        }
        peer.Liveness.OnHeartbeat(heartbeat);
        RaiseChanged();
    }

    // Changes happen under locks. The handlers run later, so that they may take locks of their own.
    private void RaiseChanged()
    {
        if (Interlocked.Exchange(ref _hasNews, false))
        {
            Changed?.Invoke();
        }
    }

    private void SendHeartbeat(Peer peer)
    {
        bool sharesGroup = Partners?.SharesGroup(peer.Id) ?? false;

        // Several threads send heartbeats. Without the lock, an outdated one could follow a newer one, and make the peer suspect this node.
        lock (_heartbeatLock)
        {
            bool canServe = options.Managed?.CanServe() ?? false;
            peer.Control.TrySend(new OutgoingHeartbeat(new(IsAble, peer.HeartbeatMilliseconds) { CanServe = canServe, SharesGroup = sharesGroup }));
        }
        peer.Control.Flush();
    }

    private void OnLivenessChanged(NodeId peer)
    {
        _hasNews = true;
        groups.OnPeerChanged(peer);

        // A server runs a managed host beside that of its metadata, so their lines must differ.
        Action<ILogger, string> tell = options.Managed is null
            ? (IsAlive(peer) ? Log.PeerAlive : Log.PeerSuspected)
            : (IsAlive(peer) ? Log.ReplicasAlive : Log.ReplicasSuspected);
        tell(logger, options.NameOf(peer));
    }
}

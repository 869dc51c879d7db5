using System.Net;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Raft;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Replication.Holding;

/// <summary>Runs the replicas of quorum partitions on a managed Raft host. It can be opened again after it was closed. Thread-safe.</summary>
internal sealed class RaftReplicaHost(HolderOptions options, HolderPorts ports) : IReplicaHost
{
    private static readonly TimeSpan SpaceInterval = TimeSpan.FromMilliseconds(250);

    private volatile TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RaftHost? _host;
    private volatile IReadOnlyDictionary<int, (string Name, string Address)>? _holders;
    private volatile bool _canServe;
    private ITimer? _spaceTimer;
    private long _freeBytes = long.MaxValue;

    public event Action? PeersChanged;

    /// <summary>16 MiB for a batch, and room for the engine's header.</summary>
    public int EntryBytesMax => (16 << 20) + 1024;

    public bool HasSpace => Volatile.Read(ref _freeBytes) >= options.ReservedBytes;

    public TimeSpan WriteDuration => _host?.WriteDuration ?? TimeSpan.Zero;

    public bool CanServe
    {
        get => _canServe;
        set
        {
            if (Interlocked.Exchange(ref _canServe, value) != value)
            {
                _host?.Network.AnnounceNow();
            }
        }
    }

    public Task<Exception> Failed => _failed.Task;

    /// <summary>The last host that was opened. It stays after its stop, so that late calls have no effect.</summary>
    internal RaftHost Host => _host ?? throw new InvalidOperationException("The log of replicas has not been opened.");

    /// <summary>Each host has its own, because a stopped one releases nothing.</summary>
    internal EntryPool Pool { get; private set; } = new(options.Pool);

    public Memory<byte> RentEntry(int bytes) => Pool.Rent(leader: default, bytes);

    public async Task<ReplicaLog> OpenAsync(Guid clusterId, CancellationToken ct)
    {
        await CloseAsync();
        _failed = Failed.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _failed;
        MeasureSpace();
        Pool = new(options.Pool);
        RaftHost host;
        try
        {
            _host = host = await RaftHost.StartAsync(OptionsOf(clusterId), ports.OpenLog(), ports.Raft, ct);
        }
        catch (Exception e) when (e is InvalidDataException or ReplicaException)
        {
            throw Explain(e);
        }
        host.Network.Changed += () => PeersChanged?.Invoke();
        _spaceTimer = ports.Raft.Clock.CreateTimer(_ => MeasureSpace(), null, SpaceInterval, SpaceInterval);
        _ = WatchAsync(host, _failed);
        ILookup<bool, ReplicaLabel> labels = host.Groups.ListLabels().ToLookup(label => label.IsTombstone, ReplicaLabels.Decode);
        return new(host.Node.Value, options.Address, [.. labels[false]], [.. labels[true]]);
    }

    public async Task CloseAsync()
    {
        Interlocked.Exchange(ref _spaceTimer, null)?.Dispose();
        _canServe = false;
        if (_host is not { Completion.IsCompleted: false } host)
        {
            return;
        }

        // The last heartbeats need a moment to leave. If they are lost, the peers notice the silence.
        host.Network.Leave();
        await Task.Delay(host.Network.All.IsEmpty ? TimeSpan.Zero : 2 * options.Tick, ports.Raft.Clock);
        await host.DisposeAsync();
    }

    public void SetAddresses(IReadOnlyDictionary<int, (string Name, string Address)> holders)
    {
        _holders = holders;
        Host.Network.Partners!.SetAddresses(holders.ToDictionary(h => new NodeId(h.Key), EndPoint (h) => RaftTexts.EndPointOf(h.Value.Address)));
    }

    public PeerState StateOf(int holder) =>
        _host?.Network.Find(new(holder)) is not { Liveness.IsAlive: true } peer ? PeerState.Down : peer.CanServe ? PeerState.Serves : PeerState.Votes;

    public bool HasJustHeard(int holder) => _host?.HasJustHeard(new(holder)) == true;

    public IReplica Run(ReplicaLabel label, IReadOnlyList<ReplicaKey> founders, IReplicaMachine machine)
    {
        try
        {
            return new RaftReplica(Host.Groups.Add(ReplicaLabels.Encode(label), [.. founders.Select(RaftReplica.IdOf)], new RaftMachine(machine)));
        }
        catch (DamagedStateException e)
        {
            _failed.TrySetResult(Explain(e));
            throw Explain(e);
        }
    }

    public void Remove(long group, bool leavesTombstone) => Host.Groups.Remove(ReplicaLabels.HostGroupOf(group), leavesTombstone);

    /// <summary>Reads a group's core on its own thread, if a replica runs here.</summary>
    public Task InspectAsync(long group, Action<RaftNode> read) =>
        _host?.Groups.FindManaged(ReplicaLabels.HostGroupOf(group))?.InspectAsync(read) ?? Task.CompletedTask;

    public string? FindName(int holder) => _holders?.GetValueOrDefault(holder).Name;

    private RaftHostOptions OptionsOf(Guid clusterId)
    {
        Span<byte> random = stackalloc byte[sizeof(int)];
        ports.Raft.FillRandom(random);
        return new()
        {
            ClusterId = clusterId.ToString("D"),
            Node = new(Math.Max(1, BitConverter.ToInt32(random) & int.MaxValue)),
            Listen = new(IPAddress.None, 0),
            Peers = new Dictionary<NodeId, EndPoint>(),
            Tick = options.Tick,
            Workers = options.Workers,
            EntryBytesMax = EntryBytesMax,
            PendingBytesMax = 2L * EntryBytesMax,
            DiskStallTimeout = TimeSpan.FromSeconds(3),
            Loggers = ports.Loggers,
            LogsRefusals = false,
            FindName = FindName,

            // Leaders stop at the reserve. A follower with a smaller disk goes on, but leaves the last quarter to votes and the metadata.
            Managed = new(options.Pause, () => _canServe, () => Volatile.Read(ref _freeBytes) < options.ReservedBytes / 4) { Pool = Pool },
        };
    }

    private void MeasureSpace()
    {
        try
        {
            Volatile.Write(ref _freeBytes, ports.FreeBytes());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The last figure stays. If the disk is gone, the next write fails the host.
        }
    }

    private async Task WatchAsync(RaftHost host, TaskCompletionSource<Exception> failed)
    {
        try
        {
            await host.Completion;
        }
        catch (Exception e)
        {
            failed.TrySetResult(Explain(e));
        }
    }

    private Exception Explain(Exception e) => e switch
    {
        ReplicaException { InnerException: { } cause } => Explain(cause),
        InvalidDataException or DamagedStateException => new NodeRefusedException(
            NodeRefusal.Folder,
            $"The replicas in '{options.Path}' cannot be used. {RaftTexts.Explain(e)} To start without them, move that folder away. The server " +
            "then gets new replicas from the others. For a partition that has no majority without this one, run 'streamctl partition recover'.",
            e),
        _ => e,
    };
}

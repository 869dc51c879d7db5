using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Replication;
using StreamHouse.Replication.Holding;
using StreamHouse.Replication.Parking;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Tls;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Gives each start of a distributed engine a Raft host for its replicas, and the servers' disks as a place for parked objects.</summary>
/// <param name="host">The settings, the log and the node.</param>
/// <param name="folder">The data folder. Null if the server holds no replicas.</param>
/// <param name="tls">The operator's certificates for servers, or null.</param>
/// <param name="cluster">The node, whose port and secret the replicas share. Null in a fleet.</param>
internal sealed class QuorumHosting(Surroundings host, DataFolder? folder, ListenerTls? tls, ClusterHost? cluster)
{
    /// <summary>The peer port and the links of the last start.</summary>
    public Peering? Peering { get; private set; }

    /// <summary>A server of a fleet opens its peer port only now, because the secret comes from the metadata.</summary>
    public async Task<QuorumPorts> OpenAsync(PeerSecret fleetSecret, IBucket? bucket, Undo undo, CancellationToken ct)
    {
        Peering peering = Peering = cluster?.Peering ?? OpenPeerPort(fleetSecret, undo);
        RaftReplicaHost? replicas = folder is null ? null : CreateReplicas(folder, peering, undo);
        LocalBroker? started = null;
        peering.Older.ReadView = () => started?.Cluster.View;
        QuorumPorts ports = new(peering, replicas, Parking: null, broker => ServeTransactions(peering, started = broker, undo));
        if (bucket is null)
        {
            return ports;
        }
        IObjectStore disks = host.Node?.Objects ?? new FleetDisks(peering.Links, () => ListHolders(started?.Cluster.View), TimeProvider.System)
        {
            FindFactor = () => (started?.Cluster.View as ClusterView)?.Leases.Max(row => row.Replicas?.Wanted.Count) ?? 0,
        };
        IObjectStore? files = folder is null ? null : host.Node?.Files ?? ServeFiles(folder, peering, undo);
        if (files is not null && host.Settings.Get<BrokerOptions>().AcceptOldMetadata)
        {
            await UnparkBeforeRepairAsync(files, bucket, ct);
        }
        return ports with
        {
            Parking = new ParkingObjectStore(bucket, disks),
            OnStarted = broker =>
            {
                ports.OnStarted(broker);
                if (files is not null)
                {
                    NodeTasks tasks = new(TimeProvider.System, host.Logs.CreateLogger<Unparking>(), broker.Latch.Fail);
                    undo.Add(() => new(tasks.StopAsync()));
                    new Unparking(broker.Server.Status.ClusterId, files, disks, bucket, new SystemRandomSource(), tasks).Start();
                }
            },
            HasParkedObjects = files is null || host.Node is not null ? null
                : async () => started is { } broker
                    && await files.ListAsync($"{broker.Server.Status.ClusterId:D}/", null, 1, CancellationToken.None) is [_],
        };
    }

    private static IEnumerable<(ReplicaHolder, bool)> ListHolders(IClusterView? view) =>
        view?.Holders.Where(h => h.State != HolderState.Lost).Select(h => (h, view.Nodes.Any(n => n.AgentId == h.AgentId))) ?? [];

    private static void ServeTransactions(Peering peering, LocalBroker broker, Undo undo)
    {
        peering.Engine = (call, request, ct) => broker.Latch.IsBroken ? null : TransactionCalls.AnswerAsync(broker.Peer, call, request, ct);
        undo.Add(() =>
        {
            peering.Engine = null;
            return ValueTask.CompletedTask;
        });
    }

    private Peering OpenPeerPort(PeerSecret secret, Undo undo)
    {
        string path = host.Settings.Get<PeerOptions>().SecretPath;
        SecretFile file = path.Length > 0 ? SecretFile.Read(path, isFleet: true) : new(Current: null, Next: null);
        PeerTls trust = new(file.DeriveKeys(secret.LinkKey), tls, host.Log);
        if (path.Length > 0)
        {
            undo.Keep(new SecretWatch(path, file, trust, TimeProvider.System, host.Log) { StoredKey = secret.LinkKey });
        }
        Peering peering = new(trust, () => secret.Value, host.Logs);
        undo.Add(peering.DisposeAsync);
        peering.Listen(Settings.ClusterSettings.PeerPortOf(host.Settings));
        return peering;
    }

    // The repair of a fleet's old metadata searches only the bucket. The cluster id is not known yet, so the bucket's marker must confirm it.
    private async Task UnparkBeforeRepairAsync(IObjectStore files, IBucket bucket, CancellationToken ct)
    {
        NodeTasks tasks = new(TimeProvider.System, host.Logs.CreateLogger<Unparking>(), static e => throw e);
        int moved = 1;
        while (moved > 0 && await files.ListAsync("", null, 1, ct) is [{ } file] && Guid.TryParse(file.Key.Split('/')[0], out Guid id)
            && await bucket.ListAsync(SegmentKeys.Marker(id), null, 1, ct) is [_])
        {
            moved = await new Unparking(id, files, files, bucket, new SystemRandomSource(), tasks).MoveAllAsync(ct);
        }
    }

    private FolderObjectStore ServeFiles(DataFolder folder, Peering peering, Undo undo)
    {
        FolderObjectStore files = undo.Keep(
            new FolderObjectStore(host.Settings.Get<FolderStoreOptions>() with { Path = folder.PathOf("parked") }, folder.Platform));
        (DriveInfo disk, long reserved) = (new(folder.Path), host.Settings.Get<ClusterOptions>().ReservedBytes);
        peering.Service = new HolderFiles(files, bytes => disk.AvailableFreeSpace - bytes >= reserved);
        return files;
    }

    private RaftReplicaHost CreateReplicas(DataFolder folder, Peering peering, Undo undo)
    {
        ClusterOptions settings = host.Settings.Get<ClusterOptions>();
        HolderOptions options = new(Settings.ClusterSettings.AddressOf(host.Options, peering.Port), folder.PathOf("replicas"))
        {
            Tick = settings.ReplicaTick,
            Pause = settings.ReplicaPause,
            ReservedBytes = settings.ReservedBytes,
            Workers = Math.Clamp(Environment.ProcessorCount / 4, 1, 4),
            Pool = new PoolOptions(FreePages: MemoryPages.Release).Within(ProcessMemory.Bytes),
        };
        IHostPorts raft = peering.CreateRaftPorts(LinkService.Replicas, queueBytesMax: 48 << 20);

        // The next file must fit into a small reserve too.
        int fileBytes = (int)Math.Min(16 << 20, settings.ReservedBytes / 16);
        DriveInfo disk = new(folder.Path);
        RaftReplicaHost replicas = new(options, new(raft, OpenLog, () => disk.AvailableFreeSpace, host.Logs));
        undo.Add(() => new(replicas.CloseAsync()));
        host.Node?.UseTails(new RaftTails(replicas));
        return replicas;

        IRaftLog OpenLog()
        {
            FileLog log = new(options.Path, fileBytes)
            {
                HasVerifiedEntries = true, Erasure = new(host.Settings.Get<LifecycleOptions>().EraseWithin / 2, TimeProvider.System),
            };
            return host.Node?.Files is FolderObjectStore copies ? new PacingLog(log, copies.Turns) : log;
        }
    }
}

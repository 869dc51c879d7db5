using StreamHouse.Broker.Replicas;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Replication.Holding;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Gives each start of the engine a Raft host for its quorum partitions, with the log in the folder <c>replicas</c>.</summary>
/// <param name="host">The settings and the log.</param>
/// <param name="folder">The data folder.</param>
/// <param name="tls">TLS between servers, or null.</param>
/// <param name="cluster">The node, whose port and secret the replicas share. Null in a fleet.</param>
internal sealed class ReplicaHolding(Surroundings host, DataFolder folder, ListenerTls? tls, ClusterHost? cluster)
{
    /// <summary>The peer port of the last start.</summary>
    public BoundPeerPort? Port { get; private set; }

    /// <summary>An agent of a fleet opens its peer port only now, because the secret comes from the metadata.</summary>
    public async Task<IReplicaHost> CreateAsync(string fleetSecret, Undo undo, CancellationToken ct)
    {
        ClusterSecret secret = cluster?.Secret ?? ClusterSecret.OfFleet(fleetSecret);
        Port = cluster?.Port ?? await BoundPeerPort.OpenAsync(host, secret, tls, undo, ct);
        ClusterOptions settings = host.Settings.Get<ClusterOptions>();
        HolderOptions options = new(ClusterSettings.AddressOf(host.Options, Port.Number), folder.PathOf("replicas"))
        {
            Tick = settings.ReplicaTick,
            Pause = settings.ReplicaPause,
            ReservedBytes = settings.ReservedBytes,
            Workers = Math.Clamp(Environment.ProcessorCount / 4, 1, 4),
        };
        IHostPorts raft = Port.Port.CreateRaftPorts(undo.Keep(new NodeLinks(secret, tls)).Access with { Service = NodePort.ReplicasService });

        // The next file must fit into a small reserve too.
        int fileBytes = (int)Math.Min(16 << 20, settings.ReservedBytes / 16);
        DriveInfo disk = new(folder.Path);
        RaftReplicaHost replicas = new(options, new(raft, () => new FileLog(options.Path, fileBytes), () => disk.AvailableFreeSpace, host.Logs));
        undo.Add(() => new(replicas.CloseAsync()));
        return replicas;
    }
}

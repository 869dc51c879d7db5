using System.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Runs the node of a Raft cluster on this machine: its folder, its peer port and its links. For one caller at a time.</summary>
/// <param name="host">The settings, the clock and the log.</param>
/// <param name="secret">The cluster's secret.</param>
/// <param name="tls">The operator's certificates for servers, or null.</param>
/// <param name="undo">Closes what the start opens.</param>
internal sealed partial class ClusterHost(Surroundings host, SecretFile secret, ListenerTls? tls, Undo undo)
{
    /// <summary>Nodes that start together need this long to find each other, whatever StartTimeout says.</summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(5);

    /// <summary>Null before the start.</summary>
    public Peering? Peering { get; private set; }

    /// <summary>Creates the node. Tests change its options or its ports here.</summary>
    public Func<NodeOptions, NodePorts, ReplicatedNode> CreateNode { get; init; } = static (options, ports) => new(options, ports);

    /// <summary>Returns a node whose cluster serves.</summary>
    /// <param name="data">The data folder. Null for an API server.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="StartupException">The operator can fix the cause.</exception>
    public Task<ReplicatedNode> StartAsync(DataFolder? data, CancellationToken ct) => ExplainAsync(async () =>
    {
        NodeFolder? folder = data is null ? null : OpenFolder(data);
        Peering peering = Peering = CreatePeering();
        peering.Listen(ClusterSettings.PeerPortOf(host.Settings));
        NodeOptions options = ClusterSettings.OptionsOf(host.Settings, folder is null ? 0 : peering.Port);
        NodePorts ports = PortsOf(peering, folder) with { Raft = folder is null ? null : peering.CreateRaftPorts(LinkService.Raft) };
        if (folder is not null)
        {
            Log.Listening(host.Log, peering.Grpc.Address);
        }
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            ReplicatedNode node = CreateNode(options, ports);
            (peering.Service, peering.Older.ReadRoster) = (folder is null ? null : node, () => node.Roster);
            try
            {
                await AwaitClusterAsync(node, Stopwatch.GetElapsedTime(began), ct);
                undo.Add(node.DisposeAsync);
                folder?.RemoveSingleServer();

                // A server inside another program leaves the processor to that program.
                if (folder is not null && host.EndProcess is not null && !node.LeadsMetadata)
                {
                    _ = Task.Run(() => Rehearsal.TryRunAsync(node, host.Log), CancellationToken.None);
                }
                return node;
            }
            catch (Exception e)
            {
                await node.DisposeAsync();
                if (e is not NodeRefusedException { Reason: NodeRefusal.Recovered })
                {
                    throw;
                }
                FollowsRecovery(host.Log);
            }
        }
    });

    /// <summary>Makes this stopped node the only voter, and tells the operator what may be lost.</summary>
    /// <exception cref="StartupException">The recovery is refused.</exception>
    public async Task RecoverAsync(DataFolder data, CancellationToken ct)
    {
        RecoveryReport report = await ExplainAsync(async () =>
        {
            NodeOptions options = ClusterSettings.OptionsOf(host.Settings, Math.Max(1, host.Settings.Get<PeerOptions>().Port));
            Peering peering = CreatePeering();
            await using ReplicatedNode node = CreateNode(options, PortsOf(peering, OpenFolder(data)));
            peering.Older.ReadRoster = () => node.Roster;
            return await node.RecoverAsync(ct);
        });
        string others = report.OtherVoters.Count == 0 ? "" : $" that only {string.Join(" and ", report.OtherVoters)} had";
        string term = report.LastTerm == 0 ? "" : $" of term {report.LastTerm}";
        string?[] lines =
        [
            $"This node is now the only voter. Its metadata ends at entry {report.LastIndex}{term} in generation {report.LastGeneration}.",
            "What may be lost:",
            $"  - Later changes of the metadata{others}: topics, settings, users, committed offsets, and the records that they acknowledged.",
            report.LogDamage is null ? null : $"  - The entries of this node's log that its metadata file lacks, because {report.LogDamage}.",
            report.ObjectsElsewhere == 0 ? null
                : $"  - The records of {report.ObjectsElsewhere} objects that this node has no copy of, unless a node with a copy returns.",
            "  - Open transactions. The next start aborts them, and restores the records that it finds in newer objects.",
            report.SilentVoters.Count == 0 ? null
                : $"These voters did not answer: {string.Join(", ", report.SilentVoters)}. If one still has its folder, its log may be longer or shorter. "
                    + "To compare them, run --recover there too before you start any node. Compare the generation, then the term, then the entry, "
                    + "and keep the node with the higher one. On the other, move everything except 'objects' and 'replicas' out of the folder.",
            "Start this node and all other survivors together, without --recover. Then start new nodes with empty folders in place of the lost ones.",
            "Quorum partitions that have lost their majority stay offline until you run 'streamctl partition recover --all-offline'.",
        ];
        await host.Output.WriteLineAsync(string.Join(Environment.NewLine, lines.OfType<string>()), ct);
    }

    private static async Task<T> ExplainAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (Exception e) when (e is NodeRefusedException or IOException or UnauthorizedAccessException or BrokerException
            or Raft.Hosting.Groups.ReplicaException)
        {
            throw new StartupException(NodeFailures.ExitCodeOf(e) ?? ExitCode.DataFolderUnusable, e is ObjectStoreException or NodeRefusedException
                ? e.Message
                : $"The node cannot start: {e.Message}", e);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Another node has recovered the cluster. This one gives up its own metadata, and follows that node")]
    private static partial void FollowsRecovery(ILogger logger);

    private Peering CreatePeering()
    {
        PeerTls trust = new(secret.DeriveKeys(), tls, host.Log);
        SecretWatch watch = undo.Keep(new SecretWatch(host.Settings.Get<PeerOptions>().SecretPath, secret, trust, TimeProvider.System, host.Log));
        Peering peering = new(trust, () => watch.Current!, host.Logs);
        undo.Add(peering.DisposeAsync);
        return peering;
    }

    private NodePorts PortsOf(Peering peering, NodeFolder? folder) =>
        new(peering.Links, TimeProvider.System, new SystemRandomSource(), host.Logs) { Folder = folder };

    private NodeFolder OpenFolder(DataFolder data) =>
        undo.Keep(new NodeFolder(data, host.Settings.Get<FolderStoreOptions>(), host.Settings.Get<SqliteOptions>(), host.Clock));

    private async Task AwaitClusterAsync(ReplicatedNode node, TimeSpan used, CancellationToken ct)
    {
        TimeSpan limit = host.Options.StartTimeout;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(limit - used > WaitMin ? limit - used : WaitMin);
        try
        {
            await node.StartAsync(patience.Token);
        }
        catch (OperationCanceledException e) when (patience.IsCancellationRequested)
        {
            throw ct.IsCancellationRequested
                ? new StartupException(ExitCode.Success, "The server was told to stop before it had started.", e)
                : new StartupException(ExitCode.DataFolderUnusable, $"The cluster is not ready after {limit.TotalSeconds} s (StartTimeout). {node.WaitsFor}", e);
        }
    }
}

using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Registry;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Services.Health;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tracing;
using StreamHouse.Storage.Caching;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Objects;
using StreamHouse.Storage.Scratch;

namespace StreamHouse.Hosting.Engines;

/// <summary>The broker and its adapters: SQLite or PostgreSQL, the node log, and objects in the data folder or in a bucket.</summary>
internal sealed class Engine : IAsyncDisposable
{
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(5);

    private readonly Undo _undo;

    private Engine(Undo undo) => _undo = undo;

    public required LocalBroker Broker { get; init; }

    /// <summary>Logins, rights, limits and the audit log.</summary>
    public required AccessControl Access { get; init; }

    public required SchemaRegistry Registry { get; init; }

    public required AuditTopic AuditTopic { get; init; }

    public required PeerRelay PeerRelay { get; init; }

    public required OtherAgentGroups OtherGroups { get; init; }

    /// <summary>Reports on the whole fleet. All listeners share it.</summary>
    public required FleetInsight Insight { get; init; }

    /// <summary>Runs the loops of the server's other parts.</summary>
    public required BackgroundLoops Loops { get; init; }

    public required BrokerMetrics Metrics { get; init; }

    /// <summary>Collects what <see cref="Metrics"/> measures, from recovery on.</summary>
    public required MetricsCollector Collector { get; init; }

    /// <summary>Opens the stores and recovers the node log. A distributed server takes its leases only after <see cref="JoinAsync"/>.</summary>
    /// <param name="folder">The data folder. Null for a server without one.</param>
    /// <param name="host">The settings, the clock and the log.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="StartupException">A store cannot be used. The stores opened before it are closed again.</exception>
    public static async Task<Engine> StartAsync(DataFolder? folder, Surroundings host, CancellationToken ct)
    {
        Undo undo = new();
        try
        {
            ServerStores stores = await (host.OpenStores?.Invoke(ct) ?? (host.Node is { } node
                ? ServerStores.OpenAsync(node, host.Settings, host.Logs, undo, ct)
                : ServerStores.OpenAsync(folder, host.Settings, host.Clock, host.Logs, undo, ct)));
            return await OpenAsync(stores, folder, host, undo, ct);
        }
        catch (Exception e)
        {
            await undo.RunAsync();
            Exception cause = host.Node is { Failed.IsCompleted: true } failed ? await failed.Failed : e;
            throw Explain(cause) ?? cause;
        }
    }

    /// <summary>Makes a distributed server a member of its cluster. Call it when clients can reach the addresses.</summary>
    /// <exception cref="StartupException">The metadata did not respond.</exception>
    public async Task JoinAsync(IReadOnlyDictionary<string, string> addresses, CancellationToken ct)
    {
        try
        {
            await Broker.JoinAsync(addresses, ct);
        }
        catch (Exception e) when (Explain(e) is { } explained)
        {
            throw explained;
        }
    }

    /// <summary>Stops the broker until <paramref name="ct"/> is cancelled. Acknowledged records are safe either way.</summary>
    public Task StopAsync(CancellationToken ct) => Broker.StopAsync(ct);

    public ValueTask DisposeAsync() => _undo.RunAsync();

    private static Task<LocalBroker> StartBrokerAsync(BrokerPorts ports, GrpcPeerCalls peers, Surroundings host, CancellationToken ct)
    {
        ServerSettings settings = host.Settings;
        BrokerOptions options = EngineOptions.From(settings);
        options = host.Node is { NeedsRepair: true } ? options with { AcceptOldMetadata = true } : options;
        ClusterMembership membership = settings.Get<ClusterMembership>() with
        {
            Version = ServerIdentity.Version,
            SharedSettings = Buckets.SharedSettings(settings),
        };
        if (settings.Get<ServerOptions>().IsApiServer)
        {
            membership = membership with { Capacity = 0, IsCold = host.Options.Role == ServerRole.Cold };
        }
        return settings.Get<ServerOptions>().IsDistributed
            ? LocalBroker.StartSharedAsync(ports with { PeerCalls = peers }, options, membership, ct)
            : settings.Get<PostgresOptions>().Url.Length > 0 ? LocalBroker.StartAloneAsync(ports, options, membership, ct)
            : LocalBroker.StartAsync(ports, options, ct);
    }

    private static async Task<Engine> OpenAsync(
        ServerStores stores, DataFolder? folder, Surroundings host, Undo undo, CancellationToken ct)
    {
        (ServerSettings settings, ILoggerFactory logs, TimeProvider clock) = (host.Settings, host.Logs, host.Clock);
        bool isInFleet = host.Options.IsDistributed;
        BrokerMetrics metrics = undo.Keep(new BrokerMetrics());
        MetricsCollector collector = undo.Keep(new MetricsCollector(metrics));
        stores.Observe?.Invoke(metrics);
        Func<long?>? readChangeMark = host.Node is { } told ? told.ReadChangeMark : null;
        BackgroundLoops loops = new(metrics.BackgroundLoopFailed, clock, logs.CreateLogger<BackgroundLoops>()) { ReadChangeMark = readChangeMark };
        AccessControl access = new(
            stores.Access, settings.Get<SecurityOptions>(), settings.Get<LimitOptions>(), metrics.Meter, clock,
            logs.CreateLogger("StreamHouse.Security"));
        undo.Add(access.DisposeAsync);
        await access.StartAsync(isInFleet, loops, ct);
        Dictionary<string, IRemoteLog> links = SourceLinks.Open(settings, undo);
        SchemaRegistry registry = new(
            stores.Schemas, settings.Get<RegistryOptions>(), isInFleet, metrics.Meter, clock, SourceLinks.ForSchemas(settings, links));
        undo.Add(registry.DisposeAsync);
        EngineTracer? tracer = Spans.Source.HasListeners() ? new(Spans.Source, settings.Get<TelemetryOptions>(), clock) : null;
        QuorumPorts? quorum = host.OpenQuorum is { } open ? await open(new(access), stores.Objects as IBucket, undo, ct) : null;
        GrpcPeerCalls peers = new(quorum?.Peering.Tls, host.Log) { Secret = isInFleet ? new PeerSecret(access).Value : "", Links = quorum?.Peering.Links };
        undo.Add(peers.DisposeAsync);
        BrokerPorts ports = new(
            stores.Metadata, stores.Objects, stores.LogDevice, clock == TimeProvider.System ? LoopClock.Instance : clock, new SystemRandomSource(),
            metrics, logs)
        {
            FreeMemory = MemoryPages.Release,
            PrepareMemory = MemoryPages.Prepare,
            AllocateHugePages = MemoryPages.HasHugePages ? MemoryPages.AllocateForDisk : null,
            CacheReads = OpenCache(host, stores.Metadata, metrics, loops, undo),
            Scratch = ChooseScratch(folder, settings),
            Tracer = tracer,
            Payloads = registry.Payloads,
            LetterMasks = new LetterMasks(access),
            Exports = stores.Snapshots is not { } snapshots ? null : new TableExports(snapshots, RecoveryKeys.Read(settings.Get<RecoveryOptions>()), clock)
            {
                LeadsMetadata = host.Node is { } member ? () => member.LeadsMetadata : null,
                ReadRulesVersion = () => access.Rules.Current.Version + registry.Keeper.Current.Revision,
            },
            Links = links,
            LinkedSchemas = registry.Links,
            LinkedMasks = new MaskFollower(access),
            Peers = quorum is null ? null : new LinkWatch(quorum.Peering.Tls),
            Replicas = quorum?.Replicas,
            Objects = quorum?.Parking ?? stores.Objects,
            CanPark = quorum?.Parking is not null,
            HasParkedObjects = quorum?.HasParkedObjects,
            ClusterSize = host.Node is { } node ? node.MeasureCluster : null,
            Nodes = host.Node?.Admin,
            ReadChangeMark = readChangeMark,
            MetadataWriteDuration = host.Node is { } writing ? writing.MeasureWrite : null,

            // A host with a clock of its own moves it on purpose.
            TrustsClock = clock != TimeProvider.System,
        };
        LocalBroker broker = await StartBrokerAsync(ports, peers, host, ct);
        tracer?.Topics = broker.Topics;
        undo.Add(broker.DisposeAsync);
        quorum?.OnStarted(broker);
        loops = new(metrics.BackgroundLoopFailed, clock, logs.CreateLogger<BackgroundLoops>())
        {
            Latch = broker.Latch,
            ReadChangeMark = readChangeMark,
        };
        await registry.StartAsync(loops, ct);
        if (stores.Objects is IBucket bucket)
        {
            await Buckets.ProbeAsync(bucket, broker.Server.Status.ClusterId, host.Log, ct);
        }
        metrics.Observe(ObservedMetric.PeerStreams, () => [MetricSample.Of(peers.OpenStreams)]);
        undo.Add(new MonitoringLoops(broker.Monitor, metrics, folder, settings, clock, loops).DisposeAsync);
        undo.Add(clock.CreateTimer(static b => ((LocalBroker)b!).FreeIdleMemory(), broker, IdleInterval, IdleInterval).DisposeAsync);
        stores.FillReserve?.Invoke();
        (stores.Objects as FolderObjectStore)?.Turns.AreUploadsAwaited = broker.AreUploadsAwaited;
        (host.Node?.Files as FolderObjectStore)?.Turns.AreUploadsAwaited = () => broker.AreUploadsAwaited() || host.Node!.IsStoringWhole;
        return new Engine(undo)
        {
            Broker = broker,
            Access = access,
            Registry = registry,
            AuditTopic = new AuditTopic(broker, isInFleet ? settings.Get<ClusterMembership>().AgentGroup : "", peers.AppendAuditAsync, clock),
            PeerRelay = new PeerRelay(peers, incarnation => broker.Cluster.View?.Nodes.FirstOrDefault(n => n.Incarnation == incarnation)),
            OtherGroups = new OtherAgentGroups(stores.Metadata, isInFleet ? settings.Get<ClusterMembership>().AgentGroup : null),
            Insight = new FleetInsight(broker, new ReadinessProbe(broker, settings.Get<HttpApiOptions>().Readiness, clock), clock, peers, host.Nodes),
            Loops = loops,
            Metrics = metrics,
            Collector = collector,
        };
    }

    private static ScratchFolder ChooseScratch(DataFolder? folder, ServerSettings settings)
    {
        // A node refuses records when only its reserve is left, so scratch files stay well above that.
        long keptFreeBytes = 2 * settings.Get<ClusterOptions>().ReservedBytes;
        return folder is null ? ScratchFolder.Shared(Path.GetTempPath(), keptFreeBytes) : ScratchFolder.Own(folder.Path, keptFreeBytes);
    }

    private static Func<IObjectStore, IObjectStore>? OpenCache(
        Surroundings host, IManifestStore manifest, BrokerMetrics metrics, BackgroundLoops loops, Undo undo)
    {
        if (host.Settings.Get<DiskCacheOptions>() is not { Folder.Length: > 0 } options)
        {
            return null;
        }
        DiskCache cache = new(options, host.Options.Platform, metrics.Meter, host.Clock, host.Logs.CreateLogger<DiskCache>());
        undo.Add(cache.DisposeAsync);
        TimeSpan interval = TimeSpan.FromTicks(Math.Min(host.Settings.Get<LifecycleOptions>().EraseWithin.Ticks / 16, TimeSpan.TicksPerHour));
        CancellationTokenSource stop = undo.Keep(new CancellationTokenSource());
        Task erasing = loops.RepeatAsync(
            BackgroundLoop.Collection, () => interval, ct => cache.DropDeletedAsync(manifest.FilterKnownAsync, ct), stop.Token);
        undo.Add(async () =>
        {
            await stop.CancelAsync();
            await erasing;
        });
        return cache.Wrap;
    }

    private static StartupException? Explain(Exception e) => e switch
    {
        _ when NodeFailures.ExitCodeOf(e) is { } exitCode => new StartupException(exitCode, e.Message, e),
        ObjectStoreException store => new StartupException(ExitCode.ObjectStoreUnusable, $"The object store cannot be used: {e.Message}", e)
        {
            Retry = store.IsTransient ? StartRetry.WhileStorageRecovers : StartRetry.Never,
        },
        BrokerException { Code: BrokerErrorCode.NoSpace } or LogDeviceFullException or MetadataUnavailableException =>
            new StartupException(ExitCode.DataFolderUnusable, e.Message, e) { Retry = StartRetry.WhileStorageRecovers },
        BrokerException { InnerException: MetadataUnavailableException cause, Code: BrokerErrorCode.TimedOut } => Explain(cause),
        ClusterOccupiedException => new StartupException(ExitCode.ClusterInUse, e.Message, e) { Retry = StartRetry.WhileAnotherProcessStops },
        BrokerException { Code: BrokerErrorCode.InvalidConfig } => new StartupException(ExitCode.InvalidConfiguration, e.Message, e),
        BrokerException => new StartupException(ExitCode.DataRefused, e.Message, e),
        UnauthorizedAccessException or IOException => new StartupException(ExitCode.DataFolderUnusable, e.Message, e),
        _ => null,
    };
}

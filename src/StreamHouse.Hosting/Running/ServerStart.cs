using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Monitoring;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Hosting.Applying;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Replication.Nodes;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Features;
using StreamHouse.Services.Health;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Systems;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Hosting.Running;

/// <summary>The steps of one start, in their order.</summary>
internal sealed class ServerStart(Surroundings host)
{
    private readonly Undo _undo = new();
    private StartPatience _patience = new(host.Options, TimeProvider.System, host.Log);
    private ClusterHost? _cluster;
    private QuorumHosting? _quorum;
    private StartFile? _file;

    /// <summary>Starts a server. If that fails, it closes what it has opened.</summary>
    /// <exception cref="StartupException">The operator can fix the cause. With <see cref="ExitCode.Success"/>: the start was cancelled.</exception>
    /// <exception cref="StreamHouseServerException">The engine failed during the start.</exception>
    public async Task<RunningServer> RunAsync(ServerBuilder features, CancellationToken ct)
    {
        RunningServer? server = null;
        try
        {
            // Before the data folder: a wrong file or certificate must not leave a half-initialized one behind.
            _file = StartFile.Read(host.Options.Apply, host.Logs.CreateLogger("StreamHouse.Apply"));
            ServerTls tls = _undo.Keep(new ServerTls(host.Settings, host.Clock, host.Log));
            Listeners listeners = new(features.Plan(host.Settings, tls));
            _cluster = host.Options.IsCluster ? CreateCluster(tls) : null;
            DataFolder? folder = await OpenFolderAsync(ct);
            await _patience.RunAsync(listeners.CheckPortsAsync, ct);
            await JoinClusterAsync(folder, ct);
            await PrepareReplicasAsync(folder, tls, ct);
            Engine engine = await StartEngineAsync(folder, ct);
            _undo.Add(listeners.DisposeAsync);
            server = new RunningServer(host, engine, listeners, tls, EndpointsFile.Of(host.Options, folder), _undo);
            SecurityStart security = await PrepareSecurityAsync(engine, folder, listeners.Ports);
            IReadOnlyList<BoundListener> bound = await ListenAsync(engine, folder, listeners, ct);
            await security.RecordRestoreAsync(engine.Broker.Recovery);
            await security.FinishAsync(host.Output, CancellationToken.None);
            _undo.Add(new LinkLoops(engine, host).DisposeAsync);
            if (_file is { } file)
            {
                _undo.Add(file.DisposeAsync);
                await _patience.RunAsync(() => file.ApplyAsync(engine, ct), ct);
                server.NotApplied = file.Skipped;
            }
            server.Announce(bound);
            _ = StopAfterLeaveAsync(server);
            return server;
        }
        catch when (server is not null)
        {
            await server.AbandonAsync();
            throw;
        }
        catch
        {
            await _undo.RunAsync();
            throw;
        }
    }

    /// <summary>Writes all records of the node log to objects, and opens no port.</summary>
    /// <returns>The program's exit code.</returns>
    public async Task<int> UploadNodeLogAsync(CancellationToken ct)
    {
        try
        {
            return await UploadAsync(await StartEngineAsync(await OpenFolderAsync(ct), ct), ct);
        }
        finally
        {
            await _undo.RunAsync();
        }
    }

    /// <summary>Makes a stopped voter the only one of its cluster, and opens no port.</summary>
    /// <returns>The program's exit code.</returns>
    public async Task<int> RecoverAsync(CancellationToken ct)
    {
        try
        {
            await CreateCluster(_undo.Keep(new ServerTls(host.Settings, host.Clock, host.Log))).RecoverAsync((await OpenFolderAsync(ct))!, ct);
            return ExitCode.Success;
        }
        finally
        {
            await _undo.RunAsync();
        }
    }

    private ClusterHost CreateCluster(ServerTls tls) => new(host, SecretFile.Read(host.Settings.Get<PeerOptions>().SecretPath), tls.Peers, _undo);

    // The engine needs metadata and objects, so the node runs first. Its wait for the others does not shorten the engine's.
    private async Task JoinClusterAsync(DataFolder? folder, CancellationToken ct)
    {
        if (_cluster is null)
        {
            return;
        }
        if (folder is not null)
        {
            await DrainSingleServerAsync(folder, ct);
        }
        ReplicatedNode node = await _cluster.StartAsync(folder, ct);
        (host, _patience) = (host with { Node = node, Nodes = node.Admin }, new(host.Options, TimeProvider.System, host.Log));
    }

    // An agent of a fleet keeps only replicas and parked objects in the data folder, so its other parts do not learn of that folder.
    private async Task PrepareReplicasAsync(DataFolder? folder, ServerTls tls, CancellationToken ct)
    {
        if (!host.Options.IsDistributed)
        {
            return;
        }
        if (folder is null && host.Settings.Get<ClusterOptions>().HoldsReplicas)
        {
            folder = await LockFolderAsync(ct);
        }
        _quorum = new(host, folder, tls.Peers, _cluster);
        host = host with { OpenQuorum = _quorum.OpenAsync };
    }

    // A cluster has no node log. So a single server that grows into one must first write all its records to objects.
    private async Task DrainSingleServerAsync(DataFolder folder, CancellationToken ct)
    {
        if (!GrowthCheck.Grows(folder, host.Settings))
        {
            return;
        }
        host.Log.DrainsForGrowth();
        Surroundings single = new(host.Settings.With(host.Options with { Mode = ServerMode.Unified, Role = ServerRole.All }), host.Logs);
        await using Engine engine = await _patience.RunAsync(() => Engine.StartAsync(folder, single, ct), ct);
        await engine.Broker.StopAsync(uploadNodeLog: true, ct);
        ct.ThrowIfCancellationRequested();
        if (engine.Broker.Failed.IsCompleted)
        {
            throw host.Log.EngineFailed(await engine.Broker.Failed);
        }
    }

    private async Task StopAfterLeaveAsync(RunningServer server)
    {
        if (host.Node is { } node)
        {
            await node.Left;
            server.Stop("it has left the cluster");
        }
    }

    private async Task<int> UploadAsync(Engine engine, CancellationToken ct)
    {
        Task<int> failed = EndWhenFailedAsync();
        try
        {
            await engine.Broker.StopAsync(uploadNodeLog: true, ct);
            ct.ThrowIfCancellationRequested();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        if (engine.Broker.Failed.IsCompleted)
        {
            return await failed;
        }
        host.Log.NodeLogUploaded();
        return ExitCode.Success;

        async Task<int> EndWhenFailedAsync()
        {
            int exitCode = host.Log.EngineFailed(await engine.Broker.Failed).ExitCode;
            host.EndProcess?.Invoke(exitCode);
            return exitCode;
        }
    }

    private async Task<DataFolder?> OpenFolderAsync(CancellationToken ct)
    {
        foreach (string warning in host.Settings.Warnings)
        {
            host.Log.SuspiciousSetting(warning);
        }
        DataFolder? folder = !host.Options.HasFolder || host.OpenStores is not null
            ? null
            : await LockFolderAsync(ct);
        if (folder is not null && !host.Options.IsCluster && NodeFolder.IsOfNode(folder))
        {
            throw new StartupException(
                ExitCode.DataRefused,
                $"The data folder '{folder.Path}' belongs to a node of a Raft cluster, so a single server cannot use it. "
                + "Start it with Mode=Cluster and the cluster's settings, or choose another folder with --data-dir.");
        }
        EndpointsFile.Of(host.Options, folder).Remove();
        string objects = Buckets.Of(host.Settings)?.ToString() ?? folder?.PathOf("objects") ?? (host.Options.IsCluster ? "on the nodes" : "in memory");
        if (host.Options.IsDistributed)
        {
            string agent = host.Settings.Get<ClusterMembership>().AgentId;
            string metadata = host.Options.IsCluster ? "replicated by Raft" : host.Settings.Get<PostgresOptions>().ToString();
            host.Log.StartingAgent(ServerIdentity.Version, Environment.ProcessId, agent, metadata, objects);
        }
        else
        {
            host.Log.Starting(ServerIdentity.Version, Environment.ProcessId, folder?.Path ?? "none", objects);
        }
        return folder;
    }

    private async Task<DataFolder> LockFolderAsync(CancellationToken ct) =>
        _undo.Keep(await _patience.RunAsync(() => Task.FromResult(DataFolder.Open(host.Options.DataDir, host.Options.Platform)), ct));

    private async Task<Engine> StartEngineAsync(DataFolder? folder, CancellationToken ct)
    {
        Engine engine = await _patience.RunAsync(() => Engine.StartAsync(folder, host, ct), ct);
        _undo.Add(engine.DisposeAsync);
        return engine;
    }

    private async Task<SecurityStart> PrepareSecurityAsync(Engine engine, DataFolder? folder, IReadOnlyList<PlannedPort> ports)
    {
        SecurityStart security = new(engine.Access, host.Settings, host.Logs.CreateLogger("StreamHouse.Security"));
        security.CheckProtection(ports);
        security.RecordRefusedCertificates(ports);
        await security.ReadTokenKeysAsync();
        security.StartAudit(folder, engine.AuditTopic, engine.Loops);
        await security.CreateKnownAdminAsync(host.Output, CancellationToken.None);
        return security;
    }

    private async Task<IReadOnlyList<BoundListener>> ListenAsync(Engine engine, DataFolder? folder, Listeners listeners, CancellationToken ct)
    {
        TaskCompletionSource joining = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ServerIdentity identity = new(folder?.Path)
        {
            Name = host.Options.IsDistributed ? host.Settings.Get<ClusterMembership>().AgentId : "unified",
            Kind = host.Options.Mode switch { ServerMode.Cluster => "cluster", ServerMode.Distributed => "fleet", _ => "unified" },
            Warnings = host.Settings.Warnings,
            NodeId = engine.Broker.NodeId,
            Joining = joining.Task,
        };
        try
        {
            await ListenAndJoinAsync(engine, identity, listeners, ct);
            return identity.Listeners;
        }
        finally
        {
            joining.SetResult();
        }
    }

    private async Task ListenAndJoinAsync(Engine engine, ServerIdentity identity, Listeners listeners, CancellationToken ct)
    {
        ConnectionLimits connections = FitConnections();
        Peering? peering = _quorum?.Peering;
        identity.Listeners = await listeners.StartAsync(
            PartsOf(engine).Add(identity).Add(peering).Add(peering?.Grpc).Add(peering is null ? connections : connections.BesidePeers()));
        ServerTls.ObserveExpiry(engine.Metrics.Meter, identity.Listeners);
        if (host.Options.IsDistributed)
        {
            ReplicaMetrics.Observe(engine.Metrics.Meter, () => ReplicaBrowser.ListLed(engine.Broker), host.Settings.Get<MetricsOptions>().SeriesMax);
            IReadOnlyDictionary<string, string> addresses = AdvertisedAddresses.Of(host.Options, identity.Listeners, listeners.Ports);
            await _patience.RunAsync(() => engine.JoinAsync(addresses, ct), ct);
        }
    }

    private ServerParts PartsOf(Engine engine) => new ServerParts(host.Settings)
        .Add(host.Logs).Add(host.Clock).Add(host.WrapBroker?.Invoke(engine.Broker) ?? engine.Broker).Add(engine.Broker.Peer)
        .Add(engine.Access).Add(engine.AuditTopic).Add(engine.Insight).Add(engine.Loops).Add(engine.Collector).Add(engine.Registry)
        .Add(engine.Registry.Answers).Add(engine.OtherGroups).Add(engine.PeerRelay).Add(_file?.Hold)
        .Add(new FrontEndMetrics(engine.Metrics.Meter))
        .Add(host.Nodes).Add(host.Nodes is null ? null : new NodeMetrics(engine.Metrics.Meter, host.Nodes))
        .Add(StopProbeOf(engine))
        .Add(new FetchMemory(host.Settings.Get<KafkaOptions>().FetchesBytesMax, host.Clock))
        .Add(new BrowsingTurns(host.Settings.Get<SearchOptions>(), host.Clock))
        .Add(host.Settings.Get<HttpApiOptions>().Readiness);

    private StopProbe? StopProbeOf(Engine engine) => host.Nodes is null ? null : new(
        engine.Broker.Cluster, host.Nodes, host.Settings.Get<ClusterMembership>().AgentId, host.Clock, host.Logs.CreateLogger("StreamHouse.Health"));

    private ConnectionLimits FitConnections()
    {
        int web = host.Options.ConnectionsMax;
        int grpc = MemoryShares.GrpcConnectionsOf(host.Settings, ProcessMemory.Bytes);
        ConnectionLimits configured = new(grpc, web, host.Settings.Get<KafkaOptions>().ConnectionsMax);
        var files = FileLimit.ForThisSystem(host.Options.Platform);
        long descriptors = files.Max;
        ConnectionLimits fitting = configured.Fit(descriptors, files.Open);
        if (fitting != configured)
        {
            host.Log.ConnectionsReduced(descriptors, fitting.Kafka, fitting.Grpc, fitting.Http);
        }
        return fitting;
    }
}

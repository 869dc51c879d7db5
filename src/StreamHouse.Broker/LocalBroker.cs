using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Composition;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reclaiming;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker;

/// <summary>
/// The engine in this process. <see cref="StartAsync"/> starts a unified server, which leads every partition. <see cref="StartSharedAsync"/> starts
/// one of several servers with a common metadata store. An <see cref="IRole"/> builds the parts, and this class starts and stops them in order.
/// </summary>
public sealed class LocalBroker : IBroker, IAsyncDisposable
{
    // When a whole cluster stops, its last node has no majority that could close the session. The session then expires.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);

    private readonly IRole _role;
    private readonly CoreParts _core;
    private bool _isStopping;

    private LocalBroker(IRole role) => (_role, Engine, _core) = (role, role.Engine, role.Engine.Core);

    /// <inheritdoc/>
    public BufferPool Buffers => _core.Buffers;

    /// <inheritdoc/>
    public TimeProvider Clock => _core.Ports.Clock;

    /// <inheritdoc/>
    public ITopicCatalog Topics => _core.Catalog;

    /// <inheritdoc/>
    public ITopicAdmin TopicAdmin => Engine.Parts.Topics;

    /// <inheritdoc/>
    public IPartitions Partitions => Engine.Parts.Partitions;

    /// <summary>Serves requests of the other processes of the cluster.</summary>
    public PeerRequests Peer => Engine.Peer;

    /// <inheritdoc/>
    public IGroupCoordinator Groups => Engine.Parts.Groups;

    /// <inheritdoc/>
    public ITransactionCoordinator Transactions => Engine.Coordinator;

    /// <inheritdoc/>
    public ICluster Cluster => Engine.Parts.Cluster;

    /// <inheritdoc/>
    public IServerInfo Server => Engine.Server;

    /// <inheritdoc/>
    public IRecovery? Recovery => Engine.Recovery?.Admin;

    /// <inheritdoc/>
    public IMirrors Mirrors => Engine.Links.Admin;

    /// <inheritdoc/>
    public ILoads Loads => Engine.Balance.Admin;

    /// <inheritdoc/>
    public ISplits Splits => Engine.Splits;

    /// <inheritdoc/>
    public ISplitClients SplitClients => Engine.Splitting.Clients;

    /// <inheritdoc/>
    public IQueues Queues => Engine.Queues.Requests;

    /// <summary>Measures load, lag and usage.</summary>
    public EngineMonitor Monitor => Engine.Monitor;

    /// <summary>
    /// Completes with the cause when the node log, the metadata store or the uploads have failed permanently, or when an <see cref="Invariant"/> is
    /// broken. The process must then exit without acknowledging anything more.
    /// </summary>
    public Task<Exception> Failed => _core.Latch.Failed;

    /// <summary>Lets the host's own checks and loops fail this engine.</summary>
    public FailureLatch Latch => _core.Latch;

    /// <summary>The permanent number of this process's agent in the cluster. Null for a unified server.</summary>
    public int? NodeId => _role.NodeId;

    /// <summary>All parts.</summary>
    internal Engine Engine { get; }

    /// <summary>The uploads of this process.</summary>
    internal Uploaders Uploads => Engine.Uploads;

    /// <summary>Merges small objects. Null if this process does not.</summary>
    internal Merger? Merger => _role.Leader?.Merger;

    internal Reclaimer? Reclaimer => _role.Leader?.Space?.Reclaimer;

    /// <summary>Compacts topics. Null if this process does not.</summary>
    internal Compactor? Compactor => _role.Leader?.Compactor;

    /// <summary>Recovers, takes every lease and starts. Only for a process that is proven to be the only one of its cluster.</summary>
    /// <exception cref="BrokerException">The stored parts do not match, or are damaged. The message says what to do.</exception>
    public static async Task<LocalBroker> StartAsync(BrokerPorts ports, BrokerOptions options, CancellationToken ct) =>
        await RunAsync(new UnifiedRole(await EngineSetup.OpenAsync(ports, options, alone: true, sole: null, ct), sole: null), ct);

    /// <summary>Starts a unified server whose metadata other processes can reach. Its session keeps them out.</summary>
    /// <param name="ports">The engine's ports.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="session">The times of the session.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="BrokerException">The stored parts do not match, or are damaged. The message says what to do.</exception>
    /// <exception cref="ClusterOccupiedException">Other processes use the metadata.</exception>
    public static async Task<LocalBroker> StartAloneAsync(BrokerPorts ports, BrokerOptions options, ClusterMembership session, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(session);
        return await RunAsync(new UnifiedRole(await EngineSetup.OpenAsync(ports, options, alone: true, session, ct), session), ct);
    }

    /// <summary>Starts one of several processes of a cluster. It leads partitions after <see cref="JoinAsync"/>.</summary>
    /// <exception cref="BrokerException">The stored parts do not match, or are damaged. The message says what to do.</exception>
    public static async Task<LocalBroker> StartSharedAsync(BrokerPorts ports, BrokerOptions options, ClusterMembership shared, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(shared);
        shared.Validate();
        EngineSetup setup = await EngineSetup.OpenAsync(ports, options, alone: false, sole: null, ct);
        return await RunAsync(shared.Capacity == 0 ? new ApiServerRole(setup, shared) : new AgentRole(setup, shared), ct);
    }

    /// <summary>
    /// Registers this process with the others. It then leads its share of the partitions of <see cref="Durability.Object"/> topics,
    /// until it hands them over or its session ends.
    /// </summary>
    /// <param name="endpoints">The process's addresses by listener. See <see cref="Session.Endpoints"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="IOException">The metadata did not respond. The call can be repeated.</exception>
    public Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct) => _role.JoinAsync(endpoints, ct);

    /// <summary>
    /// Hands all partitions to other processes of the cluster, if there are any. Clients that retry see no error. Call it before the front ends stop.
    /// </summary>
    public Task DrainAsync(CancellationToken ct) => _role.DrainAsync(ct);

    /// <summary>
    /// Stops the engine. It rejects new appends, completes those in progress, uploads object topics until <paramref name="ct"/> is cancelled, then
    /// syncs and closes the node log. Data in the node log needs no upload, because the next start recovers it.
    /// </summary>
    public Task StopAsync(CancellationToken ct) => StopAsync(uploadNodeLog: false, ct);

    /// <summary>Stops the engine. With <paramref name="uploadNodeLog"/>, it also uploads the records of local topics.</summary>
    public async Task StopAsync(bool uploadNodeLog, CancellationToken ct)
    {
        if (Interlocked.Exchange(ref _isStopping, true))
        {
            return;
        }
        Engine.Parts.Led.Stop();
        StopSteps steps = new(_core.Logger<LocalBroker>());
        await steps.DisposeAsync("the balancer", Engine.Balance);
        await steps.DisposeAsync("links", Engine.Links.Keeper);
        await steps.DisposeAsync("splits", Engine.Splitting.Keeper);
        await steps.DisposeAsync("queues", Engine.Queues);
        await steps.DisposeAsync("checkpoints", Engine.Recovery?.Keeper);
        await steps.DisposeAsync("transactions", Engine.Coordinator);
        await steps.DisposeAsync("consumer groups", (IAsyncDisposable)Groups);
        await steps.DoAsync("changes of topics", Engine.Parts.Topics.Dispose);
        await _role.StopWorkAsync(steps);
        await steps.RunAsync("uploads of object topics", () => Uploads.Objects.StopAsync(drain: true, ct));
        await steps.RunAsync("the last syncs", () => uploadNodeLog ? QueueUnsyncedAsync(ct) : Task.CompletedTask);
        await steps.RunAsync("uploads of local topics", () => Uploads.Local.StopAsync(uploadNodeLog, ct));
        await steps.DisposeAsync("the node log", _core.NodeLog);
        await steps.DoAsync("the partitions", () => ClosePartitions("The server has stopped. Retry until it is back."));
        await steps.DisposeAsync("the renewal of the session", _role);
        await steps.DisposeAsync("the checks of the owner", _core.Owner);
        await steps.RunAsync("the session", () => CloseSessionAsync(ct));
        await steps.RunAsync("the milestones", () => _core.Start.Milestones.StopAsync(ct));
        _core.Cache.Dispose();
        _core.Pinned.Dispose();
        steps.ThrowIfFailed();
    }

    /// <summary>Whether the speed of uploads limits that of producers or of a stop.</summary>
    public bool AreUploadsAwaited() =>
        Volatile.Read(ref _isStopping) || _core.Memory.WaitingAppends > 0 || Engine.Parts.Writes.Bypass.IsOpen || Uploads.Objects.InFlight > 0;

    /// <summary>Stops without a time limit.</summary>
    public async ValueTask DisposeAsync() => await StopAsync(CancellationToken.None);

    /// <summary>Frees buffers, cached blocks, uploaded batches and producers that have not been used lately. Call this every few seconds.</summary>
    public void FreeIdleMemory()
    {
        // While the object store is away, memory has the only readable copy.
        if (_core.Storage.Objects.AnyFault is null)
        {
            _core.Memory.DropIdle();
            _core.Cache.DropIdle();
        }
        _core.Pinned.DropIdle();
        ProducerLimit.Enforce(Engine.Led.All, _core.Memory.Options.ProducersMax);
        Engine.Led.ForgetRefusals(Topics);
        _role.DropUnused();
        Peer.DropUnused();
        Buffers.DropIdle();
    }

    /// <summary>Uploads what a partition has now. See <see cref="SegmentUploader.FlushAsync"/>.</summary>
    internal Task FlushAsync(TopicPartition partition, CancellationToken ct) => Engine.Parts.Led.FlushAsync(partition, ct);

    /// <summary>Uploads what all partitions of this server have now.</summary>
    public async Task FlushAllAsync(CancellationToken ct)
    {
        foreach (Task flush in Engine.Led.All.Select(writer => FlushAsync(writer.Partition, ct)).ToList())
        {
            await flush;
        }
    }

    private static async Task<LocalBroker> RunAsync(IRole role, CancellationToken ct)
    {
        try
        {
            await role.OpenAsync(ct);
        }
        catch
        {
            await role.DisposeAsync();
            await role.Engine.Core.NodeLog.DisposeAsync();
            throw;
        }
        role.Engine.Core.ForgetFindings();
        LocalBroker broker = new(role);
        broker.Start();
        return broker;
    }

    private void Start()
    {
        IMetadataAccess access = Engine.Parts.Access;
        _ = WatchAsync(_core.NodeLog.Failed);
        _ = WatchAsync(access.WatchAsync());
        _ = WatchAsync(_core.Start.Guard.Failed);
        _ = CloseWhenBrokenAsync();
        _core.Owner.Start(_core.Loops, access.CheckInterval);
        Uploads.Start();
        _role.Start();
        Engine.Coordinator.Start();
        Engine.Links.Keeper.Start();
        Engine.Balance.Start();
        Engine.Queues.Start();
        Engine.Splitting.Keeper.Start(_core.Loops);
        if (_role.Leader?.Lifecycle is { } lifecycle)
        {
            Engine.Recovery?.Keeper.Start(_core.Loops, lifecycle.TryHoldAsync);
        }
        Engine.Gauges.Observe(_core.Ports.Metrics, _role.Leader?.Lifecycle);
    }

    // An upload takes only synced batches. One that is synced during the stop is still acknowledged, so the last upload must have it.
    private async Task QueueUnsyncedAsync(CancellationToken ct)
    {
        List<PartitionWriter> busy = [.. Engine.Led.All.Where(p => p.Durability.UsesNodeLog && p.HasPendingAppends)];
        while (busy.Exists(static p => p.HasPendingAppends))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _core.Ports.Clock, ct);
        }
        Uploads.Local.Hurry(busy);
    }

    private async Task WatchAsync(Task<Exception> failed) => _core.Latch.Fail(await failed);

    // The tails may be wrong. Closed partitions answer their waiting producers, and neither seal nor commit anything more.
    private async Task CloseWhenBrokenAsync()
    {
        await _core.Latch.Broken;
        ClosePartitions(FailureLatch.BrokenMessage);
    }

    private void ClosePartitions(string message)
    {
        foreach (PartitionWriter partition in Engine.Led.All)
        {
            partition.Close(BrokerErrorCode.ShuttingDown, message);
        }
    }

    // A session that stays open blocks no one: the next start takes its leases by force, or waits until it expires.
    private async Task CloseSessionAsync(CancellationToken ct)
    {
        using CancellationTokenSource timeout = new(CloseTimeout, _core.Ports.Clock);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            await _core.Ports.Metadata.CloseSessionAsync(_core.Leadership.Incarnation, limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            Log.SessionLeft(_core.Logger<LocalBroker>(), e.Message);
        }
    }
}

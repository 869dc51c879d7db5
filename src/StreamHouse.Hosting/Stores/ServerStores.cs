using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Security;
using StreamHouse.Replication.Nodes;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Stores;

/// <summary>Where a server keeps its data.</summary>
/// <param name="Metadata">SQLite, PostgreSQL, or the leader of a Raft cluster.</param>
/// <param name="Access">The users and rights in the same place.</param>
/// <param name="Schemas">The schema registry in the same place.</param>
/// <param name="Objects">A folder or a bucket.</param>
/// <param name="LogDevice">Holds the node log.</param>
internal sealed record ServerStores(IMetadataStore Metadata, IAccessStore Access, ISchemaStore Schemas, IObjectStore Objects, ILogDevice LogDevice)
{
    public ServerStores(SqlMetadataStore metadata, IObjectStore objects, ILogDevice device)
        : this(metadata, metadata, metadata, objects, device) =>
        (Observe, FillReserve, Snapshots) = (metadata.Observe, metadata.FillReserve, metadata.Executor.ExportAsync);

    /// <summary>Reads the tables for a checkpoint.</summary>
    public SnapshotReader? Snapshots { get; private init; }

    /// <summary>See <see cref="SqlMetadataStore.Observe"/>.</summary>
    public Action<BrokerMetrics>? Observe { get; private init; }

    /// <summary>See <see cref="SqlMetadataStore.FillReserve"/>.</summary>
    public Action? FillReserve { get; private init; }

    /// <summary>Opens the stores of a process of a Raft cluster.</summary>
    public static async Task<ServerStores> OpenAsync(ReplicatedNode node, ServerSettings settings, ILoggerFactory logs, Undo undo, CancellationToken ct)
    {
        IObjectStore objects = Buckets.Of(settings) is null ? node.Objects : await OpenObjectsAsync(null, settings, logs, undo, ct);
        return new(node.Metadata.Store, node.Metadata.Store, node.Metadata.Store, objects, new NoLogDevice())
        {
            Observe = metrics => node.Metadata.Metrics = metrics,
            Snapshots = (work, token) =>
                Task.Factory.StartNew(() => node.ReadOwnFileAsync(work, token), token, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap(),
        };
    }

    /// <summary>Opens the stores that the settings name. <paramref name="folder"/> is null for a distributed server.</summary>
    public static async Task<ServerStores> OpenAsync(
        DataFolder? folder, ServerSettings settings, TimeProvider clock, ILoggerFactory logs, Undo undo, CancellationToken ct)
    {
        SqlMetadataStore metadata = await OpenMetadataAsync(folder, settings, clock, logs, ct);
        undo.Add(metadata.DisposeAsync);
        IObjectStore objects = await OpenObjectsAsync(folder, settings, logs, undo, ct);
        (objects as FolderObjectStore)?.TryMakeRoom = metadata.TryLendReserve;
        ILogDevice device = folder is null ? new NoLogDevice()
            : undo.Keep(new FolderLogDevice(folder.PathOf("wal"), platform: folder.Platform) { Turns = (objects as FolderObjectStore)?.Turns });
        return new ServerStores(metadata, objects, device);
    }

    private static Task<SqlMetadataStore> OpenMetadataAsync(
        DataFolder? folder, ServerSettings settings, TimeProvider clock, ILoggerFactory logs, CancellationToken ct)
    {
        PostgresOptions postgres = settings.Get<PostgresOptions>();
        return postgres.Url.Length > 0
            ? SqlMetadataStore.OpenPostgresAsync(postgres, logs.CreateLogger<SqlMetadataStore>(), ct)
            : SqlMetadataStore.OpenSqliteAsync(
                settings.Get<SqliteOptions>() with { Path = folder!.PathOf("metadata.db") }, clock, folder.Platform, ct);
    }

    private static async Task<IObjectStore> OpenObjectsAsync(
        DataFolder? folder, ServerSettings settings, ILoggerFactory logs, Undo undo, CancellationToken ct)
    {
        if (Buckets.Of(settings) is { } bucket)
        {
            IBucket store = undo.Keep(bucket.Open(TimeProvider.System, logs));
            await Buckets.PrepareAsync(store, settings, ct);
            return store;
        }
        FolderObjectStore objects = undo.Keep(
            new FolderObjectStore(settings.Get<FolderStoreOptions>() with { Path = folder!.PathOf("objects") }, folder.Platform) { CachesWrites = true });
        await objects.CheckAsync(ct);
        return objects;
    }
}

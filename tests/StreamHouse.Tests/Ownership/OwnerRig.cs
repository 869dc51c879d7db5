using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Ownership;

/// <summary>One bucket in memory, and real engines that use it with any database.</summary>
internal sealed class OwnerRig : IAsyncDisposable
{
    private readonly BrokerMetrics _metrics = new();
    private readonly List<OwnerServer> _servers = [];
    private readonly List<SqlMetadataStore> _databases = [];

    /// <summary>A take-over that waits for these milestones outlasts every test.</summary>
    public static BrokerOptions Slow { get; } = EngineRig.Options;

    /// <summary>A take-over waits for a second.</summary>
    public static BrokerOptions Fast { get; } =
        Slow with { Lifecycle = Slow.Lifecycle with { MilestoneInterval = TimeSpan.FromMilliseconds(250) } };

    public HookedObjectStore Objects { get; } = new() { Clock = PacedClock.Instance };

    public LogLines Log { get; } = new();

    /// <summary>The keys of the milestones, oldest first.</summary>
    public List<string> Milestones => [.. Objects.Keys.Where(k => k.Contains("/history/", StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    public static Task<int> ExecuteAsync(SqlMetadataStore database, string sql) => database.Executor.WriteAsync(s => s.Execute(sql), Ct);

    /// <summary>Closes the database at the end of the test.</summary>
    public SqlMetadataStore Keep(SqlMetadataStore database)
    {
        _databases.Add(database);
        return database;
    }

    public async Task<SqlMetadataStore> NewDatabaseAsync() => Keep(await SqlMetadataStore.OpenInMemoryAsync(PacedClock.Instance, Ct));

    /// <summary>Starts a server of a fleet.</summary>
    /// <param name="database">Its database.</param>
    /// <param name="options">Its settings.</param>
    /// <param name="agent">Its agent id.</param>
    /// <param name="onCall">Gets the name of each call of the database. May throw.</param>
    public async Task<OwnerServer> StartAsync(SqlMetadataStore database, BrokerOptions options, string agent = "a", Action<string>? onCall = null)
    {
        FaultyMetadata metadata = FaultyMetadata.Over(database);
        metadata.OnCall = onCall;
        FaultyObjectStore objects = new(Objects);
        ClusterMembership membership = new()
        {
            AgentId = agent, SessionTimeToLive = TimeSpan.FromMinutes(5), RenewInterval = TimeSpan.FromMilliseconds(100),
            ScanInterval = TimeSpan.FromMilliseconds(50),
        };
        BrokerPorts ports = new(
            (IMetadataStore)(object)metadata, objects, new NoLogDevice(), PacedClock.Instance, new SystemRandomSource(), _metrics, Log);
        Task<LocalBroker> start = LocalBroker.StartSharedAsync(ports, options, membership, Ct);

        // A start that waits for the silence of a slow fleet takes longer, and fails the test.
        OwnerServer server = new(await start.WaitAsync(Slow.Lifecycle.MilestoneInterval, PacedClock.Instance, Ct), metadata);
        lock (_servers)
        {
            _servers.Add(server);
        }
        await server.Broker.JoinAsync(new Dictionary<string, string>(), Ct);
        return server;
    }

    /// <summary>Returns why a start is refused.</summary>
    public async Task<string> RefusalAsync(SqlMetadataStore database, BrokerOptions options)
    {
        BrokerException refused = await Should.ThrowAsync<BrokerException>(() => StartAsync(database, options));
        refused.Code.ShouldBe(BrokerErrorCode.DataDamaged, refused.Message);
        return refused.Message;
    }

    public async Task NextMilestoneAsync()
    {
        string newest = Milestones[^1];
        await Eventually.TrueAsync(() => Milestones[^1] != newest);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (OwnerServer server in _servers)
        {
            await server.KillAsync();
        }
        foreach (SqlMetadataStore database in _databases)
        {
            await database.DisposeAsync();
        }
        _metrics.Dispose();
    }
}

/// <summary>A server of an <see cref="OwnerRig"/>. Its topics have one partition.</summary>
internal sealed record OwnerServer(LocalBroker Broker, FaultyMetadata Metadata)
{
    /// <summary>Appends a record. Returns its offset.</summary>
    public async Task<long> AppendAsync(string value, string topic = "t")
    {
        TopicPartition partition = await FindPartitionAsync(topic);
        byte[] batch = EngineRig.Batch([value]);
        Task<AppendResult> answer = Broker.AppendBatch(partition, batch, Acks.All);
        AppendResult result = await answer.WaitAsync(Eventually.Limit, Ct);
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        return result.BaseOffset;
    }

    /// <summary>Reads all records, as "offset:value".</summary>
    public async Task<List<string>> ReadAsync() => await EngineRig.ReadAllAsync(Broker, await FindPartitionAsync("t"));

    public Task StopAsync() => Broker.StopAsync(Ct);

    /// <summary>Ends the server without another change of its database.</summary>
    public Task KillAsync()
    {
        Metadata.Unavailable = true;
        return Broker.StopAsync(new CancellationToken(canceled: true));
    }

    /// <summary>Waits until the server wants its process to exit.</summary>
    public Task<Exception> FailureAsync() => Broker.Failed.WaitAsync(OwnerRig.Slow.Lifecycle.MilestoneInterval / 2, PacedClock.Instance, Ct);

    private async Task<TopicPartition> FindPartitionAsync(string name)
    {
        TopicDescription topic = Broker.Topics.Find(name)
            ?? await Broker.TopicAdmin.CreateAsync(name, 1, Durability.Object, TopicConfig.Default, Ct);
        await Eventually.TrueAsync(() => Broker.Partitions.Describe(topic.Id)[0].Online);
        return new TopicPartition(topic.Id, 0);
    }
}

using Npgsql;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>
/// Real servers over a real PostgreSQL and a real S3 server. The tests can cut each server off from both, and from each other. Servers keep their
/// addresses when they start again. With <c>STREAMHOUSE_TEST_POOL_MODE</c>, they reach PostgreSQL through PgBouncer in that mode.
/// </summary>
internal sealed class TestFleet : IAsyncDisposable
{
    /// <summary>Short times keep the tests short. Only the end of a server may take longer, because the machine can be busy.</summary>
    private static readonly string[] Settings =
    [
        "Mode=Distributed", "Cluster:SessionTimeToLive=4s", "Cluster:RenewInterval=1s", "S3:AttemptTimeout=5s", "S3:AttemptsMax=2",
        "ObjectUploads:RetryDelayMax=500ms", "ShutdownTimeout=25s", "Lifecycle:MilestoneInterval=2s",
    ];

    private readonly string? _ownPostgres;
    private Uri _database = null!;
    private Pooler? _pooler;

    private TestFleet(string? ownPostgres) => _ownPostgres = ownPostgres;

    /// <summary>The time-to-live of sessions.</summary>
    public static TimeSpan SessionTimeToLive { get; } = TimeSpan.FromSeconds(4);

    /// <summary>The servers, whether they run or not.</summary>
    public List<FleetNode> Nodes { get; } = [];

    /// <summary>The servers that clients connect to: the API servers, if there are any.</summary>
    public IReadOnlyList<FleetNode> Servers => Nodes.Exists(n => n.IsApi) ? Nodes.FindAll(n => n.IsApi) : Nodes;

    /// <summary>The load balancer in front of those servers, or null. Clients then know no other address.</summary>
    public LoadBalancer? Balancer { get; set; }

    /// <summary>The URL of PostgreSQL, for its tools.</summary>
    public string DatabaseUrl => _database.OriginalString.Trim();

    /// <summary>The bootstrap addresses for Kafka clients.</summary>
    public string Bootstrap => Balancer?.Kafka ?? string.Join(',', Servers.Select(n => n.Kafka));

    /// <summary>The addresses for .NET clients.</summary>
    public IReadOnlyList<string> Addresses => Balancer is { } balancer ? [balancer.Grpc] : [.. Servers.Select(n => n.Grpc)];

    public static async Task<TestFleet> StartAsync(TestSite site, S3Server s3, int nodes, int apiServers, string[]? zones, bool ownsPostgres)
    {
        Tier.RequireFull("a fleet");
        TestFleet fleet = new(ownsPostgres ? Path.Combine(Path.GetTempPath(), $"streamhouse-fleet-{Guid.NewGuid():N}") : null);
        try
        {
            fleet._database = new Uri(await fleet.CreateDatabaseAsync());
            if (Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_POOL_MODE") is { Length: > 0 } mode)
            {
                fleet._pooler = await Pooler.StartAsync(fleet._database.Port, $"pool_mode={mode}", "default_pool_size=80");
            }
            Uri database = fleet._pooler is { } pooler ? new Uri(pooler.Url(fleet._database.Segments[^1])) : fleet._database;
            for (int i = 1; i <= nodes + apiServers; i++)
            {
                string[] settings = [$"Kafka:Leaders={(apiServers > 0 ? "Api" : "Agents")}", $"Cluster:Zone={zones?[i - 1]}"];
                FleetNode node = new(i, isApi: i > nodes, site.WithDefaults(Settings).With(settings), s3.Environment, database);
                foreach (FleetNode other in fleet.Nodes)
                {
                    node.Admit(other);
                    other.Admit(node);
                }
                fleet.Nodes.Add(node);
            }
            await Task.WhenAll(fleet.Nodes.Select(n => n.StartAsync()));

            // An API server listens before it knows an agent.
            foreach (FleetNode api in fleet.Nodes.Where(n => n.IsApi))
            {
                using HttpCalls http = new(api.Http);
                await http.UntilFailingAsync([]);
            }
            return fleet;
        }
        catch
        {
            await fleet.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills all servers but the first ones, at the same time. They leave the fleet.</summary>
    public async Task ShrinkAsync(int nodes)
    {
        List<FleetNode> leaving = Nodes[nodes..];
        await Task.WhenAll(leaving.Select(n => n.KillAsync()));
        Nodes.RemoveRange(nodes, leaving.Count);
        await Task.WhenAll(leaving.Select(n => n.DisposeAsync().AsTask()));
    }

    /// <summary>Runs a statement on the fleet's database. Returns the first column of the first row.</summary>
    public Task<object?> QueryAsync(string sql) =>
        PostgresServer.QueryAsync($"Host=127.0.0.1;Port={_database.Port};Username={_database.UserInfo};Database={_database.Segments[^1]}", sql);

    /// <summary>Kills PostgreSQL and starts it again.</summary>
    public async Task RestartDatabaseAsync()
    {
        string folder = _ownPostgres.ShouldNotBeNull("Start the fleet with ownsPostgres.");
        await PostgresServer.ScriptAsync("stop", folder);
        await PostgresServer.ScriptAsync("start", folder, $"{_database.Port}");
    }

    /// <summary>Waits until a server is in a state and every partition has a leader.</summary>
    /// <param name="node">The server. The others are asked about it.</param>
    /// <param name="what">The state, for the message of the failed test.</param>
    /// <param name="isSo">Recognizes the state. The argument is null if the cluster does not know the server.</param>
    public Task UntilAsync(FleetNode node, string what, Func<AgentInfo?, bool> isSo) => UntilAsync(
        Nodes.Where(n => n != node),
        $"{node.Name} {what}",
        (_, cluster) => Task.FromResult(cluster.Leaderless.Count == 0 && isSo(cluster.Agents.FirstOrDefault(a => a.Id == node.Name))));

    /// <summary>Waits until all servers run, every partition has a leader, and none has to move.</summary>
    public Task UntilSettledAsync() => UntilAsync(
        Nodes,
        "The fleet is settled",
        async (admin, cluster) => cluster.Leaderless.Count == 0 && cluster.Agents.Count(a => a.State == AgentState.Running) == Nodes.Count
            && (await admin.RebalanceAsync(dryRun: true)).Count == 0);

    /// <summary>The leader epochs of a topic's partitions. An unchanged epoch shows that the partition has not moved.</summary>
    /// <remarks>They come from the database. A server that has handed a partition over tells its own epoch until it has seen the successor.</remarks>
    public async Task<long[]> LeaderEpochsAsync(string topic) => (long[])(await QueryAsync(
        $"SELECT array_agg(l.epoch ORDER BY l.partition) FROM partition_leases l JOIN topics t ON t.id = l.topic_id WHERE t.name = '{topic}'"))!;

    /// <summary>The logs of all servers, for messages of failed tests.</summary>
    public string Logs() => string.Join('\n', Nodes.Select(n => $"--- {n.Name}\n{n.Log}"));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(n => n.DisposeAsync().AsTask()));
        await (_pooler?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_ownPostgres is null ? Task.CompletedTask : PostgresServer.ScriptAsync("remove", _ownPostgres));
    }

    private async Task<string> CreateDatabaseAsync()
    {
        if (_ownPostgres is not null)
        {
            return await PostgresServer.ScriptAsync("start", _ownPostgres);
        }
        NpgsqlConnectionStringBuilder shared = new(await PostgresServer.CreateDatabaseAsync());
        return $"postgres://{shared.Username}@{shared.Host}:{shared.Port}/{shared.Database}";
    }

    private async Task UntilAsync(IEnumerable<FleetNode> witnesses, string what, Func<IAdmin, ClusterInfo, Task<bool>> isSo)
    {
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [.. witnesses.Select(n => n.Grpc)] });
        ClusterInfo cluster = null!;
        await Eventually.TrueAsync(async () => await isSo(client.Admin, cluster = await client.Admin.DescribeClusterAsync()), what, () =>
        {
            IEnumerable<string> agents = cluster.Agents.Select(a => $"{a.Id} {a.State} leads {a.Partitions}");
            return $"{string.Join(", ", agents.Concat(cluster.Leaderless.Select(l => $"{l.Partition}: {l.Reason}")))}\n{Logs()}";
        });
    }
}

using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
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

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"streamhouse-fleet-{Guid.NewGuid():N}");
    private Uri _database = null!;
    private Pooler? _pooler;

    private TestFleet()
    {
    }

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

    /// <summary>Starts servers at the same time on an empty database, and waits until all are ready.</summary>
    /// <param name="s3">The bucket's server.</param>
    /// <param name="nodes">The number of servers that lead partitions.</param>
    /// <param name="apiServers">The number of servers that lead none.</param>
    /// <param name="zones">The zone of each server. Empty if there are none.</param>
    public static Task<TestFleet> StartAsync(S3Server s3, int nodes, int apiServers = 0, params string[] zones) =>
        StartWithAsync([], s3, nodes, apiServers, zones);

    /// <summary>Does the same with further settings for all servers.</summary>
    public static async Task<TestFleet> StartWithAsync(string[] more, S3Server s3, int nodes, int apiServers, params string[] zones)
    {
        TestFleet fleet = new();
        try
        {
            fleet._database = new Uri(await PostgresServer.ScriptAsync("start", Path.Combine(fleet._folder, "postgres")));
            if (Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_POOL_MODE") is { Length: > 0 } mode)
            {
                fleet._pooler = await Pooler.StartAsync(fleet._database.Port, $"pool_mode={mode}", "default_pool_size=80");
            }
            Uri database = fleet._pooler is { } pooler ? new Uri(pooler.Url("postgres")) : fleet._database;
            for (int i = 1; i <= nodes + apiServers; i++)
            {
                string zone = zones.Length > 0 ? zones[i - 1] : "";
                string[] settings = [.. Settings, .. more, $"Kafka:Leaders={(apiServers > 0 ? "Api" : "Agents")}", $"Cluster:Zone={zone}"];
                FleetNode node = new(i, isApi: i > nodes, settings, s3.Environment, database);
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
        PostgresServer.QueryAsync($"Host=127.0.0.1;Port={_database.Port};Username={_database.UserInfo};Database=postgres", sql);

    /// <summary>Kills PostgreSQL and starts it again.</summary>
    public async Task RestartDatabaseAsync()
    {
        string folder = Path.Combine(_folder, "postgres");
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
        await PostgresServer.ScriptAsync("remove", Path.Combine(_folder, "postgres"));
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private async Task UntilAsync(IEnumerable<FleetNode> witnesses, string what, Func<IAdmin, ClusterInfo, Task<bool>> isSo)
    {
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [.. witnesses.Select(n => n.Grpc)] });
        long began = Stopwatch.GetTimestamp();
        ClusterInfo cluster;
        while (!await isSo(client.Admin, cluster = await client.Admin.DescribeClusterAsync()))
        {
            if (Stopwatch.GetElapsedTime(began) > Patience)
            {
                IEnumerable<string> agents = cluster.Agents.Select(a => $"{a.Id} {a.State} leads {a.Partitions}");
                string state = string.Join(", ", agents.Concat(cluster.Leaderless.Select(l => $"{l.Partition}: {l.Reason}")));
                throw new TimeoutException($"'{what}' is not true after {Patience.TotalSeconds} s: {state}\n{Logs()}");
            }
            await Task.Delay(100);
        }
    }
}

using System.Collections.Concurrent;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Nodes;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Replicas;

/// <summary>
/// The nodes a, b, c and d in this process, each in its own zone. Only a holds the metadata, so a partition on the others can lose its majority.
/// </summary>
public sealed class ReplicaCluster : IAsyncLifetime
{
    private readonly ClusterSite _site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);
    private readonly ConcurrentDictionary<string, NodeServer> _nodes = [];

    /// <summary>A client that first asks a.</summary>
    public StreamHouseClient Client { get; private set; } = null!;

    internal NodeServer this[string name] => _nodes[name];

    public async ValueTask InitializeAsync()
    {
        // A busy machine must not cause elections.
        _site.Shared.AddRange(["Cluster:ReplicaTick=25ms", "Cluster:ReplicaPause=10s"]);
        await StartAsync("a", "b", "c", "d");
        Client = new(new StreamHouseClientOptions { Addresses = [this["a"].Grpc], CallTimeout = Eventually.Limit });
        await Eventually.TrueAsync(async () => (await Client.Replicas.GetPageAsync(new(), 0, 1)).Agents.Count == 4);
    }

    /// <summary>Starts the named servers that do not run. The name "api" makes an API server.</summary>
    public Task StartAsync(params string[] names) => Task.WhenAll(names.Except(_nodes.Keys).Select(async name =>
    {
        string role = name == "api" ? "Role=Api" : "Role";
        IDictionary<string, string> settings = _site.OptionsOf(name, $"Cluster:Zone=zone-{name}", "Objects:Copies=3", role).Settings;
        _nodes[name] = await NodeServer.StartAsync(nodes: null, [.. settings.Select(setting => $"{setting.Key}={setting.Value}")]);
    }));

    public async Task StopAsync(params string[] names)
    {
        foreach (string name in names)
        {
            _nodes.TryRemove(name, out NodeServer? node).ShouldBeTrue();
            await node.DisposeAsync();
        }
    }

    /// <summary>Creates a topic with one partition on the given agents. The first one leads it.</summary>
    public async Task<TopicPartition> CreateAsync(string topic, params string[] agents)
    {
        TopicPartition partition = new(topic, 0);
        await Client.Admin.CreateTopicAsync(new(topic) { Partitions = 1 });
        await Client.Replicas.MoveAsync(partition, agents);
        await UntilOnAsync(partition, agents);
        await Eventually.TrueAsync(async () => (await Client.Replicas.ElectPreferredAsync(topic)).Count == 0);
        return partition;
    }

    public Task UntilOnAsync(TopicPartition partition, params string[] agents) => UntilAsync(
        partition, p => p is { State: ReplicationState.Active, IsUnderReplicated: false } && p.Replicas.Select(r => r.Agent).SequenceEqual(agents));

    public async Task UntilAsync(TopicPartition partition, Func<ReplicatedPartition, bool> condition)
    {
        ReplicatedPartition? last = null;
        try
        {
            await Eventually.TrueAsync(async () => condition(last = await Client.Replicas.DescribeAsync(partition)));
        }
        finally
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{last}\n{string.Join('\n', last?.Replicas ?? [])}");
        }
    }

    /// <summary>Runs streamctl, and checks its exit code.</summary>
    internal Task<CliRun> RunAsync(string line, int exitCode = 0) => CliRun.CheckAsync(new Uri(this["a"].Grpc), $"{line} --timeout 60s", exitCode);

    public async ValueTask DisposeAsync()
    {
        await (Client?.DisposeAsync() ?? default);
        await Task.WhenAll(_nodes.Keys.Select(name => StopAsync(name)));
        _site.Dispose();
    }
}

using System.Collections.Concurrent;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Running;
using StreamHouse.Storage.Files;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Whole servers with <c>Mode=Cluster</c> in the test's process. Their topic has one partition, whose records are numbered from 0.</summary>
internal sealed class TestCluster(int voters, TestSite site) : IAsyncDisposable
{
    public const string Topic = "orders";

    /// <summary>The settings that make a node a single server.</summary>
    public static readonly string[] Unified = ["Mode", "Cluster:Seeds", "Cluster:AgentId"];

    private readonly ConcurrentDictionary<string, Task<StreamHouseServer>> _servers = [];
    private readonly CancellationTokenSource _ended = new();

    public ClusterSite Site { get; } = new(voters, site);

    public LoginOptions Login { get; set; } = new();

    /// <summary>The number of records in the topic.</summary>
    public int Written { get; set; }

    public StreamHouseServer this[string name] => _servers[name].Result;

    /// <summary>Starts the seeds, creates the topic, and writes the first records.</summary>
    public async Task FoundAsync(RecordDurability durability = RecordDurability.Object)
    {
        await StartAllAsync(Site.Seeds);
        await CreateTopicAsync(durability);
    }

    /// <summary>Leaves the folder of a single server with the topic and its first records in the place of node a.</summary>
    /// <param name="drains">Whether the records go from the node log to objects.</param>
    public async Task RunSingleServerAsync(bool drains)
    {
        await StartAsync("a", Unified);
        await CreateTopicAsync();
        await StopAsync("a");
        if (drains)
        {
            (await new ServerStart(Site.SurroundingsOf("a", Unified)).UploadNodeLogAsync(_ended.Token)).ShouldBe(0);
        }
    }

    public async Task CreateTopicAsync(RecordDurability? durability = null)
    {
        await using StreamHouseClient client = Connect("a");
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = 1, Durability = durability });
        await WriteAsync("a");
    }

    public Task<StreamHouseServer> StartAsync(string name, params string[] settings)
    {
        Site.NodeOf(name, settings).CheckTier();
        return LaunchAsync(name, settings);
    }

    public Task StartAllAsync(params string[] names) => Task.WhenAll(names.Select(name => StartAsync(name)));

    public async Task StopAsync(string name)
    {
        if (_servers.TryRemove(name, out Task<StreamHouseServer>? start) && await Record.ExceptionAsync(() => start) is null)
        {
            StreamHouseServer server = await start;
            await server.DisposeAsync();
            // A stop that has timed out still uses the folder.
            await Eventually.TrueAsync(() => !server.Completion.IsFaulted || _ended.IsCancellationRequested || IsFree(name));
        }
    }

    /// <summary>Returns when all folders are free. A stop without a majority can time out, and its node then answers a little longer.</summary>
    public async Task StopAllAsync()
    {
        string[] names = [.. _servers.Keys];
        await Task.WhenAll(names.Select(StopAsync));
        await Eventually.TrueAsync(() => names.All(IsFree));
    }

    /// <summary>Checks that a start fails with an exit code, and with a message that has all <paramref name="phrases"/>.</summary>
    public async Task ShouldRefuseAsync(string name, string[] settings, int exitCode, params string[] phrases)
    {
        StreamHouseServerException refusal = await Should.ThrowAsync<StreamHouseServerException>(LaunchAsync(name, settings));
        Array.ForEach(phrases, phrase => refusal.Message.Contains(phrase, StringComparison.Ordinal).ShouldBeTrue($"'{phrase}' in: {refusal}"));
        refusal.ExitCode.ShouldBe(exitCode, refusal.Message);
    }

    /// <summary>Runs <c>--recover</c>, and returns what it prints.</summary>
    public async Task<string> RecoverAsync(string name)
    {
        await using StringWriter output = new();
        (await new ServerStart(Site.SurroundingsOf(name, "Recover=true") with { Output = output }).RecoverAsync(_ended.Token)).ShouldBe(0);
        return output.ToString();
    }

    public StreamHouseClient Connect(string name) => new(new StreamHouseClientOptions { Addresses = [this[name].Endpoints.Grpc], Login = Login });

    /// <summary>Writes three more records.</summary>
    public async Task WriteAsync(string name)
    {
        await using StreamHouseClient client = Connect(name);
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero, DeliveryTimeout = Eventually.Limit });
        for (int i = 0; i < 3; i++)
        {
            (await producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes($"record-{Written}"))).Offset.ShouldBe(Written++);
        }
    }

    /// <summary>Checks that a node takes further records, and returns all that were ever written.</summary>
    public async Task ShouldServeAsync(string name)
    {
        await WriteAsync(name);
        await using StreamHouseClient client = Connect(name);
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        (await ReadAsync(consumer, Written)).ShouldBe(Enumerable.Range(0, Written).Select(i => $"record-{i}"));
    }

    public static async Task<List<string>> ReadAsync(Consumer consumer, int count)
    {
        using CancellationTokenSource late = new(Eventually.Limit);
        return await consumer.Take(count).Select(record => Encoding.UTF8.GetString(record.Value!.Value.Span)).ToListAsync(late.Token);
    }

    /// <summary>Waits until the list of nodes that a node returns meets a condition.</summary>
    public async Task AwaitNodesAsync(string name, Func<NodesInfo, bool> condition)
    {
        await using StreamHouseClient client = Connect(name);
        await Eventually.ValueAsync(() => client.Nodes.ListAsync(), condition, explain: last => $"{last}\n{string.Join('\n', last.Nodes)}");
    }

    /// <summary>Waits until a node's description of the topic's partition meets a condition.</summary>
    public async Task<ReplicatedPartition> AwaitPartitionAsync(string name, Func<ReplicatedPartition, bool> condition)
    {
        await using StreamHouseClient client = Connect(name);
        return (await Eventually.ValueAsync(
            () => client.Replicas.ListAsync(new(Topic)).FirstOrDefaultAsync().AsTask(),
            partition => partition is not null && condition(partition),
            explain: last => $"{last}\n{string.Join('\n', last?.Replicas ?? [])}"))!;
    }

    /// <summary>Waits until exactly these agents have the topic's replicas, all in sync.</summary>
    public Task<ReplicatedPartition> AwaitReplicasAsync(string name, params string[] agents) => AwaitPartitionAsync(
        name, p => p.State == ReplicationState.Active && p.Replicas.All(r => r.IsInSync) && p.Replicas.Select(r => r.Agent).ToHashSet().SetEquals(agents));

    /// <summary>Waits until all voters are live, and all objects have all their copies.</summary>
    public Task AwaitWholeAsync(string name) => AwaitNodesAsync(
        name, nodes => nodes is { Leader: not null, Objects: > 0, MissingCopies: 0, LostObjects: 0 } && nodes.VotersLive == nodes.VotersWanted);

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_servers.Keys.Select(StopAsync));
        _ended.Dispose();
        Site.Dispose();
    }

    private bool IsFree(string name)
    {
        bool exists = Directory.Exists(Site.PathOf(name));
        using FolderLock? held = exists ? FolderLock.TryTake(Site.PathOf(name), Platform.Native) : null;
        return !exists || held is not null;
    }

    private Task<StreamHouseServer> LaunchAsync(string name, string[] settings) =>
        _servers[name] = StreamHouseServer.StartAsync(Site.OptionsOf(name, settings), _ended.Token);
}

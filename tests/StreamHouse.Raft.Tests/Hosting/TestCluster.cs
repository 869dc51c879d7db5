using System.Net;
using System.Text;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Hosts in this process, with real files and real connections. Leaders can change at any time on a loaded machine.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("raft-hosts-").FullName;
    private readonly Dictionary<int, IPEndPoint> _addresses = [];
    private readonly Dictionary<(int From, int To), TcpProxy> _relays = [];
    private readonly Dictionary<int, TestNode> _nodes = [];

    public int Size { get; init; } = 3;

    public int Groups { get; init; } = 1;

    public bool HasRelays { get; init; }

    public Func<RaftHostOptions, RaftHostOptions> Configure { get; set; } = options => options;

    public IReadOnlyCollection<TestNode> Nodes => _nodes.Values;

    public TestNode this[int node] => _nodes[node];

    public static NodeId[] Ids(params int[] nodes) => [.. nodes.Select(n => new NodeId(n))];

    public string FolderOf(int node) => Path.Combine(_folder, $"{node}");

    public IPEndPoint AddressOf(int node) => _addresses.TryGetValue(node, out IPEndPoint? known) ? known : _addresses[node] = FreePorts.Take();

    /// <summary>Also waits for admission. A node that is not admitted yet needs both its peers, so an earlier fault would block it.</summary>
    public async Task StartAllAsync()
    {
        Tier.RequireFull("elections on the real clock");
        for (int node = 1; node <= Size; node++)
        {
            await StartAsync(node);
        }
        await Eventually.TrueAsync(() => Nodes.All(n => n.Host.IsAdmitted), "all nodes are admitted");
    }

    /// <summary>Starts a node. A node above <see cref="Size"/> is no first voter, and waits to be added.</summary>
    public async Task<TestNode> StartAsync(int node)
    {
        NodeId[] first = Ids([.. Enumerable.Range(1, Size)]);
        RaftHostOptions options = new()
        {
            ClusterId = "test",
            Node = new(node),
            Listen = AddressOf(node),
            Peers = first.Where(p => p.Value != node).ToDictionary(p => p, EndPoint (p) => RouteOf(node, p.Value)),
            Tick = TimeSpan.FromMilliseconds(10),
            Workers = 2,
            DiskStallTimeout = TimeSpan.FromMinutes(5),
        };
        WatchedLog log = new(new FileLog(FolderOf(node), fileBytes: 1 << 20));
        RaftHost host = await RaftHost.StartAsync(Configure(options), log, CancellationToken.None);
        Journal[] journals = [.. Enumerable.Range(0, Groups).Select(_ => new Journal())];
        return _nodes[node] = new(new(node), host, log, [.. journals.Select((j, i) => host.AddGroup(i + 1, node > Size ? [] : first, j))], journals);
    }

    public async Task StopAsync(int node)
    {
        _nodes.Remove(node, out TestNode? stopped).ShouldBeTrue();
        stopped!.Log.Resume();
        await stopped.Host.DisposeAsync();
    }

    public void Isolate(NodeId node) => _relays.Where(r => r.Key.From == node.Value || r.Key.To == node.Value).ToList().ForEach(r => r.Value.Hold());

    public void Heal() => _relays.Values.ToList().ForEach(r => r.Heal(resets: false));

    public async Task<TestNode> LeaderAsync(int group = 0, TestNode? except = null)
    {
        TestNode? leader = null;
        await Eventually.TrueAsync(() => (leader = Nodes.FirstOrDefault(n => n != except && n.Groups[group].IsLeader)) is not null, "a node leads");
        return leader!;
    }

    /// <summary>Runs the action on the leader until it succeeds, and returns that leader.</summary>
    public async Task<TestNode> OnLeaderAsync(Func<RaftGroup, Task> action, int group = 0, TestNode? except = null)
    {
        TestNode? leader = null;
        await Eventually.TrueAsync(
            async () => await SucceedsAsync(action((leader = await LeaderAsync(group, except)).Groups[group])), "the leader succeeds");
        return leader!;
    }

    /// <summary>Commits the command at least once.</summary>
    public Task<TestNode> WriteAsync(string command, int group = 0, TestNode? except = null) =>
        OnLeaderAsync(g => g.ProposeAsync(Encoding.UTF8.GetBytes(command), CancellationToken.None), group, except);

    /// <summary>Reads the commands linearizably, and drops the duplicates that retries have caused.</summary>
    public static async Task<string[]> ReadAsync(TestNode node, int group = 0)
    {
        await Eventually.TrueAsync(() => SucceedsAsync(node.Groups[group].ReadBarrierAsync(CancellationToken.None)), $"node {node.Id} can read");
        return [.. node.Journals[group].Commands.Distinct()];
    }

    public static async Task<ReplicaException> FailureOf(Task task) => await Should.ThrowAsync<ReplicaException>(task.WaitAsync(Eventually.Limit));

    public async ValueTask DisposeAsync()
    {
        foreach (int node in _nodes.Keys.ToArray())
        {
            await StopAsync(node);
        }
        _relays.Values.ToList().ForEach(r => r.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<bool> SucceedsAsync(Task task)
    {
        try
        {
            await task.WaitAsync(Eventually.Limit);
            return true;
        }
        catch (ReplicaException e) when (e.Error is ReplicaError.NotLeader or ReplicaError.OutcomeUnknown or ReplicaError.Busy)
        {
            return false;
        }
    }

    private IPEndPoint RouteOf(int from, int to) =>
        !HasRelays ? AddressOf(to) : (_relays.GetValueOrDefault((from, to)) ?? (_relays[(from, to)] = new(AddressOf(to)))).Address;
}

using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Text;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Three managed hosts in this process, with real files and real connections.</summary>
internal sealed class ManagedHosts : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("raft-managed-").FullName;
    private readonly Dictionary<NodeId, EndPoint> _addresses = TestCluster.Ids(1, 2, 3).ToDictionary(n => n, EndPoint (_) => FreePorts.Take());
    private readonly Dictionary<int, RaftHost> _hosts = [];

    public Dictionary<int, EntryPool> Pools { get; } = [];

    /// <summary>The oversized arrays that the pools have given back.</summary>
    public ConcurrentBag<(int Node, int Bytes)> Freed { get; } = [];

    public int Serving { get; set; }

    public int Full { get; set; }

    public RaftHost this[int node] => _hosts[node];

    public static ReplicaId Id(int node, int number = 1) => new((uint)node, (uint)number);

    public EndPoint AddressOf(int node) => _addresses[new(node)];

    public string FolderOf(int node) => Path.Combine(_folder, $"{node}");

    /// <summary>Starts or restarts a host. A restart offers another node id, which the host must ignore.</summary>
    public async Task StartAsync(int node)
    {
        await (_hosts.GetValueOrDefault(node)?.DisposeAsync() ?? ValueTask.CompletedTask);
        Pools[node] = new(new(SlabBytes: 4096, SlabsMax: 200, OnFree: array => Array.Clear(array), FreePages: m => Freed.Add((node, m.Length))));
        RaftHostOptions options = new()
        {
            ClusterId = "test",
            Node = new(_hosts.ContainsKey(node) ? 99 : node),
            Listen = (IPEndPoint)_addresses[new(node)],
            Peers = new Dictionary<NodeId, EndPoint>(),
            Workers = 2,
            DiskStallTimeout = TimeSpan.FromMinutes(5),
            Managed = new(TimeSpan.FromMinutes(5), () => Serving == node, () => Full == node) { Pool = Pools[node] },
        };
        _hosts[node] = await RaftHost.StartAsync(options, new FileLog(FolderOf(node), fileBytes: 64 << 10), CancellationToken.None);
        _hosts[node].Network.Partners!.SetAddresses(_addresses);
    }

    public Tail Run(int node, ReplicaId[] founders, int number = 1, long group = 1)
    {
        Tail tail = new();
        tail.Group = this[node].Groups.Add(new(group, (uint)number, "orders"u8.ToArray()), founders, tail);
        return tail;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RaftHost host in _hosts.Values)
        {
            await host.DisposeAsync();
        }
        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>Keeps its commands. The command "trim" takes a snapshot at the first of them.</summary>
internal sealed class Tail : IManagedStateMachine
{
    private long _firstIndex;

    public ManagedGroup Group { get; set; } = null!;

    public ImmutableList<string> Commands { get; private set; } = [];

    public ImmutableList<string> Refused { get; private set; } = [];

    public long LeadsTerm { get; private set; }

    /// <summary>The name of the thread that has applied the last command.</summary>
    public string? AppliedOn { get; private set; }

    public object? Apply(long index, ReadOnlyMemory<byte> command)
    {
        AppliedOn = Thread.CurrentThread.Name;
        (_firstIndex, Commands) = (Commands.IsEmpty ? index : _firstIndex, Commands.Add(Encoding.UTF8.GetString(command.Span)));
        return null;
    }

    public bool IsSnapshotDue(out long index) => (index = _firstIndex) > 0 && Commands.Contains("trim");

    public ReadOnlyMemory<byte> TakeSnapshot() => "trimmed"u8.ToArray();

    public void Restore(ReadOnlyMemory<byte> snapshot) => Commands = snapshot.IsEmpty ? [] : [Encoding.UTF8.GetString(snapshot.Span)];

    public void OnLeadershipChanged(bool leads, long term) => LeadsTerm = leads ? term : 0;

    public void OnRefused(ReadOnlyMemory<byte> command) => Refused = Refused.Add(Encoding.UTF8.GetString(command.Span));

    public Task HasAsync(string command) => Eventually.TrueAsync(() => Commands.Contains(command), $"'{command}' is applied");

    public async Task WriteAsync(params string[] commands)
    {
        await Eventually.TrueAsync(() => LeadsTerm > 0, "the replica leads");
        Array.ForEach(commands, command => Group.Propose(Encoding.UTF8.GetBytes(command), LeadsTerm));
        await HasAsync(commands[^1]);
    }

    public Task ChangeAsync(ReplicaId[] voters, params ReplicaId[] learners) =>
        Eventually.TrueAsync(() => Group.ChangeMembershipAsync(new(voters, learners), LeadsTerm).WaitAsync(Eventually.Limit));

    public async Task<T> ReadAsync<T>(Func<RaftNode, T> read)
    {
        T result = default!;
        (await Group.InspectAsync(node => result = read(node)).WaitAsync(Eventually.Limit)).ShouldBeTrue();
        return result;
    }
}

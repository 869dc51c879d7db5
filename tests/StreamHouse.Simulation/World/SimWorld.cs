using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mutations;
using StreamHouse.Simulation.World.Disk;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.World;

/// <summary>Everything around the engines: a metadata store, a bucket, a network, and machines.</summary>
internal sealed class SimWorld : IAsyncDisposable
{
    private readonly List<SimNode> _nodes = [];
    private readonly List<SimWorld> _others = [];
    private int _added;

    private SimWorld(SimKernel kernel, SimDatabase database, SimBucket bucket)
    {
        Kernel = kernel;
        Database = database;
        Bucket = bucket;
        Network = new SimNetwork(kernel, kernel.Random.Fork());
    }

    /// <summary>The prefix of the names of its nodes. Empty for the first world of a run.</summary>
    public string Name { get; private init; } = "";

    public SimKernel Kernel { get; }

    public SimDatabase Database { get; }

    public SimBucket Bucket { get; }

    public SimNetwork Network { get; }

    public IReadOnlyList<SimNode> Nodes => _nodes;

    /// <summary>The nodes that clients connect to: those without partitions, if there are any.</summary>
    public IReadOnlyList<SimNode> Servers => _nodes.Exists(n => !n.Leads) ? _nodes.FindAll(n => !n.Leads) : _nodes;

    /// <summary>This world, and those that were added to it.</summary>
    public IEnumerable<SimWorld> WithRegions => _others.Prepend(this);

    /// <summary>Called when a process begins to serve, also in regions that are added later.</summary>
    public Action<SimNode>? Serves { get; set; }

    /// <summary>Makes the check of schemas for each process, or null.</summary>
    public Func<SimProcess, IPayloadCheck>? Payloads { get; set; }

    /// <summary>Sets the clocks of each process before it starts.</summary>
    public Action<SimProcess> Clocks { get; set; } = static _ => { };

    /// <summary>The rule of the metadata store that is broken on purpose.</summary>
    public Mutation Mutation
    {
        get => Database.Mutated.Mutation;
        set => Database.Mutated.Mutation = value;
    }

    /// <summary>Behaviour of disks without faults.</summary>
    public DiskFaults Disks { get; set; } = new();

    /// <summary>Whether no process has had a wrong clock.</summary>
    public bool ClocksAgree { get; set; } = true;

    /// <summary>Whether all faults have ended for good.</summary>
    public bool IsHealed { get; set; }

    /// <summary>Whether agents pass on each other's requests. Their probes take messages, so only runs with lasting cuts have them.</summary>
    public bool HasRelays { get; set; }

    /// <summary>Changes the engines' limits.</summary>
    public Func<BrokerOptions, BrokerOptions> Options { get; set; } = static o => o;

    public static async Task<SimWorld> CreateAsync(SimKernel kernel)
    {
        // The last run of this thread may have had a break.
        MutatedEngine.Activate(EngineBreak.None);
        SimBucket bucket = new(kernel, kernel.Random.Fork());
        return new SimWorld(kernel, await SimDatabase.OpenAsync(kernel, kernel.Random.Fork()), bucket);
    }

    /// <summary>Creates a world with the same bucket, but with its own empty database and its own machines.</summary>
    public async Task<SimWorld> AddDatabaseAsync()
    {
        SimWorld other = new(Kernel, await SimDatabase.OpenAsync(Kernel, Kernel.Random.Fork()), Bucket)
        {
            Name = $"{Name}copy{_others.Count}.",
        };
        _others.Add(other);
        return other;
    }

    /// <summary>Creates a world that shares only the kernel with this one.</summary>
    public async Task<SimWorld> AddRegionAsync(string name)
    {
        SimBucket bucket = new(Kernel, Kernel.Random.Fork());
        _others.Add(new SimWorld(Kernel, await SimDatabase.OpenAsync(Kernel, Kernel.Random.Fork()), bucket) { Name = $"{name}.", Serves = Serves });
        return _others[^1];
    }

    /// <param name="options">The engine's limits.</param>
    /// <param name="shared">Creates the cluster membership; null for a unified server.</param>
    public SimNode AddNode(BrokerOptions options, Func<string, ClusterMembership>? shared = null)
    {
        string name = $"{Name}node{_added++}";
        SimNode node = new(this, name, Options(options), shared?.Invoke(name));
        node.Disk.Faults = Disks;
        _nodes.Add(node);
        return node;
    }

    /// <summary>Removes a machine for good. The last one takes its place, so that the others keep theirs.</summary>
    public void Retire(SimNode node)
    {
        node.Dispose();
        _nodes[_nodes.IndexOf(node)] = _nodes[^1];
        _nodes.RemoveAt(_nodes.Count - 1);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SimNode node in _nodes)
        {
            node.Dispose();
        }
        foreach (SimWorld other in _others)
        {
            await other.DisposeAsync();
        }
        await Database.DisposeAsync();
    }
}

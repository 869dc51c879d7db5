using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Simulation.Regions;

/// <summary>One cluster with its own database and bucket, and with a link to each other region. It starts its servers again when they end.</summary>
internal sealed class SimRegion : IDisposable
{
    private static readonly BrokerOptions Options = EngineOptions.Small with
    {
        Regions = new RegionOptions { SyncInterval = TimeSpan.FromSeconds(2) },
        Compaction = new() { Interval = TimeSpan.FromSeconds(4), DirtyWaitMax = TimeSpan.FromSeconds(2), KeyMapBytesMax = 64 << 10 },
        Lifecycle = EngineOptions.Small.Lifecycle with { MilestoneInterval = TimeSpan.FromSeconds(10) },
    };

    private readonly SimRegions _all;
    private readonly SimCluster? _machines;
    private readonly Dictionary<SimNode, Action> _starts = [];
    private int _lastServer;

    /// <param name="durability">Local for one server, object for a fleet, and quorum for a fleet with replicas.</param>
    public SimRegion(SimRegions all, string name, SimWorld world, Durability durability)
    {
        (_all, Name, World, Durability) = (all, name, world, durability);
        _machines = durability == Durability.Quorum ? new(world.Kernel, new(3, 3)) : null;
    }

    public string Name { get; }

    public SimWorld World { get; private set; }

    public Durability Durability { get; }

    /// <summary>Whether it writes checkpoints, which branches need.</summary>
    public bool HasCheckpoints { get; init; }

    /// <summary>Whether its list of groups includes queues. That takes a further read, which would change the course of all other runs.</summary>
    public bool HasQueues { get; init; }

    /// <summary>Whether ended servers stay down.</summary>
    public bool IsDead { get; set; }

    public bool Serves => World.Nodes.All(node => node.Broker is not null);

    private SimKernel Kernel => World.Kernel;

    public void Start()
    {
        AddNodes(Options);
        Kernel.World.Start(SuperviseAsync);
    }

    public void Kill() => World.Nodes.ToList().ForEach(node => node.LosePower());

    /// <summary>Copies the database and the bucket of a fleet. The result replaces the region by new servers on that copy.</summary>
    /// <param name="isSnapshot">Whether all of both comes back, so that the servers cannot tell.</param>
    public async Task<Func<Task>> BackUpAsync(bool isSnapshot = false)
    {
        DatabaseCopy tables = await DatabaseCopy.CreateAsync(World.Database);
        var objects = World.Bucket.Objects.ToDictionary();
        return async () =>
        {
            Kill();
            World = await World.AddDatabaseAsync();
            await Kernel.DelayAsync(TimeSpan.FromSeconds(1));
            World.Bucket.Objects.Keys.Where(key => !objects.ContainsKey(key) && (isSnapshot || !key.EndsWith(".json", StringComparison.Ordinal)))
                .ToList().ForEach(World.Bucket.Delete);
            objects.Where(_ => isSnapshot).ToList().ForEach(stored => World.Bucket.TryPut(stored.Key, stored.Value.Bytes, Kernel.World));
            await tables.RestoreAsync(World.Database, isSnapshot ? CopyKind.Files : CopyKind.Dump);
            AddNodes(Options with { AcceptOldMetadata = !isSnapshot });
            await CallAsync(static _ => Task.FromResult(true));
        };
    }

    /// <summary>Calls one server after the other, until one answers.</summary>
    public async Task<T> CallAsync<T>(Func<LocalBroker, Task<T>> call, int seconds = 10)
    {
        for (TimeSpan until = Kernel.Now + TimeSpan.FromMinutes(5); ; await Kernel.DelayAsync(TimeSpan.FromMilliseconds(100)))
        {
            int server = _lastServer;
            try
            {
                return await new World.Network.SimConnection(World.Network, Kernel.World, World.Nodes[server % World.Nodes.Count])
                    .CallAsync(call, TimeSpan.FromSeconds(seconds));
            }
            catch (Exception e) when (ClientLink.IsFailure(e)
                || e is BrokerException { Code: BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition })
            {
                _lastServer = server + 1;
                Require(Kernel.Now < until, $"No progress in {Name} within five minutes: {e.Message}");
            }
        }
    }

    public Task DoAsync(Func<LocalBroker, Task> call, int seconds = 10) => CallAsync(
        async broker =>
        {
            await call(broker);
            return true;
        },
        seconds);

    /// <summary>Repeats a creation whose answer may be lost.</summary>
    public async Task CreateAsync(Func<LocalBroker, Task> create)
    {
        try
        {
            await DoAsync(create);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            // An earlier attempt has done it.
        }
    }

    public void Dispose() => _machines?.Dispose();

    private void AddNodes(BrokerOptions options)
    {
        for (int i = Durability switch { Durability.Local => 1, Durability.Object => 2, _ => 3 }; i > 0; i--)
        {
            Add(World.AddNode(options, Durability == Durability.Local ? null : name => new ClusterMembership { AgentId = name }), _machines?.Add(
                $"zone{i}"));
        }
    }

    private void Add(SimNode node, SimMachine? machine)
    {
        SimDatabase database = World.Database;
        node.AddPorts = ports => ports with
        {
            Links = _all.Regions.Where(other => other != this).ToDictionary(
                o => o.Name, IRemoteLog (o) => new SimRemoteLog(_all.Network, node.Process, o)),
            Replicas = machine?.CreateReplicaHost(TimeSpan.FromMilliseconds(200)),
            Exports = !HasCheckpoints ? null : new TableExports(
                (work, ct) => WorldCall.RunAsync(
                    node.Process, TimeSpan.FromMilliseconds(5), () => database.Executor.ReadAsync(work, ct).GetAwaiter().GetResult(),
                    TimeSpan.FromMilliseconds(5), inProcess: true, ct),
                key: null, ports.Clock),
        };
        _starts[node] = node.Start;
        if (machine is not null)
        {
            (machine.Engine, node.Ended, _starts[node]) = (node, machine.Kill, machine.Start);
        }
    }

    private async Task SuperviseAsync()
    {
        for (; ; await Kernel.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            foreach (SimNode node in World.Nodes.Where(node => !node.IsUp && !IsDead))
            {
                if (node.Refusal is { } cause and not IOException && !(cause is BrokerException known && known.Code.IsRetriable()))
                {
                    throw new InvariantException($"{node.Name} has ended by itself: {cause}");
                }
                _starts[node]();
            }
        }
    }
}

using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Simulation.Mixed;

/// <summary>The servers of one region: a single server, a fleet or a Raft cluster. It starts them again when they end.</summary>
internal sealed class Site(SimRegions all, SimRegion region, IReadOnlySet<Feature> features) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private static readonly BrokerOptions Hasty = EngineOptions.Small with
    {
        LocalUploads = EngineOptions.Small.LocalUploads with { FlushInterval = TimeSpan.FromSeconds(2) },
        Regions = new() { SyncInterval = TimeSpan.FromSeconds(1) },
        Splits = new() { QuietTime = TimeSpan.FromSeconds(0.5), AcceptTimeMax = TimeSpan.FromSeconds(2) },
        Quorum = new() { LagMax = TimeSpan.FromSeconds(2) },
        Lifecycle = EngineOptions.Small.Lifecycle with { RetentionInterval = TimeSpan.FromSeconds(2) },
    };

    private readonly SimRandom _random = region.World.Kernel.Random.Fork();
    private readonly Dictionary<string, int> _routes = [];

    public BrokerOptions Options { get; init; } = !features.Contains(Feature.Compaction) ? Hasty
        : Hasty with { Compaction = new() { Interval = TimeSpan.FromSeconds(1), DirtyBytesMin = 0 } };

    public string Name => region.Name;

    public SimRegion Region => region;

    public SimWorld World => region.World;

    public IReadOnlyList<SimNode> Nodes => World.Nodes;

    /// <summary>Null unless it is a Raft cluster.</summary>
    public SimCluster? Cluster { get; private set; }

    public bool IsSingle => Cluster is null && region.Durability == Durability.Local;

    public Durability Durability => Cluster is null ? region.Durability : Durability.Quorum;

    /// <summary>The servers that the operator keeps down.</summary>
    public HashSet<SimNode> Held { get; } = [];

    /// <summary>How far the clock of each machine is wrong.</summary>
    public Dictionary<SimNode, TimeSpan> Skews { get; } = [];

    /// <summary>The nodes that run on a copy of their folder. If one refuses it, the operator empties it.</summary>
    public HashSet<SimNode> OnCopies { get; } = [];

    /// <summary>Whether nodes may disagree about the past. A node then stays down if it reports a loss, or is emptied if it asks for that.</summary>
    public bool MayDisagree { get; set; }

    /// <summary>What such a node has said.</summary>
    public string? Alarm { get; private set; }

    private SimKernel Kernel => World.Kernel;

    private IEnumerable<SimRegion> Others => all.Regions.Where(other => other != region);

    public void Start()
    {
        World.Bucket.IsLocal = IsSingle;
        if (region.Durability == Durability.Quorum)
        {
            AddCluster();
        }
        for (int i = Durability switch { Durability.Local => 1, Durability.Object => 2, _ => 0 }; i > 0; i--)
        {
            SimNode node = World.AddNode(Options, IsSingle ? null : MembershipOf);
            node.AddPorts =
                ports => AddPorts(node, ports) with { Exports = new TableExports(World.Database.Executor.ReadAsync, key: null, ports.Clock) };
        }
        Kernel.World.Start(SuperviseAsync);
    }

    /// <summary>Adds the three machines of a new cluster, which are still down.</summary>
    public void AddCluster()
    {
        Cluster = new(Kernel, new(3, 3));
        for (int i = 0; i < 3; i++)
        {
            AddMachine();
        }
    }

    public SimNode AddMachine()
    {
        SimMachine machine = Cluster!.Add();
        SimNode node = machine.Engine = World.AddNode(Options, MembershipOf);

        // A slow repair leaves time to wipe the next disk too early. A leave or a growth would only take long.
        int repairRate = features.Overlaps([Feature.Replace, Feature.Grow]) ? 64 << 20 : 8 << 10;
        machine.Options = machine.Options with
        {
            Name = node.Name,
            Tick = TimeSpan.FromMilliseconds(100),
            RepairBytesPerSecond = repairRate,
            ScanInterval = TimeSpan.FromMinutes(1),
            SnapshotAfterBytes = 256 << 10,
        };
        node.Ended = machine.Kill;
        node.Join = async () => await machine.TryJoinAsync() is { } joined ? (joined.Metadata.Store, joined.Objects, joined.NeedsRepair) : null;
        node.AddPorts = ports => AddPorts(node, ports) with
        {
            Replicas = machine.CreateReplicaHost(machine.Options.Tick),
            ClusterSize = machine.Node!.MeasureCluster,
            Nodes = machine.Node.Admin,
            ReadChangeMark = machine.Node.ReadChangeMark,
            Exports = new TableExports(machine.Node.ReadOwnFileAsync, key: null, ports.Clock) { LeadsMetadata = () => machine.Node.LeadsMetadata },
        };
        return node;
    }

    public SimMachine? MachineOf(SimNode node) => Cluster?.Machines.FirstOrDefault(machine => machine.Engine == node);

    public void SetClock(SimNode node, TimeSpan skew) => Skews[node] = node.Process.Clock.Skew = skew;

    /// <summary>Stops a server cleanly, and keeps it down.</summary>
    public Task HoldAsync(SimNode node)
    {
        Held.Add(node);
        return node.StopAsync(TimeSpan.FromSeconds(10));
    }

    /// <summary>Calls one server once. After a failure, the next call of this route goes to another server.</summary>
    /// <param name="call">The request.</param>
    /// <param name="route">Calls of one route have the same leader.</param>
    /// <param name="seconds">The time limit.</param>
    public async Task<T> TryAsync<T>(Func<LocalBroker, Task<T>> call, string route = "", int seconds = 3)
    {
        int server = _routes.GetValueOrDefault(route);
        try
        {
            return await new SimConnection(World.Network, Kernel.World, Nodes[server % Nodes.Count]).CallAsync(call, TimeSpan.FromSeconds(seconds));
        }
        catch (Exception e) when (IsPassing(e))
        {
            _routes[route] = server + 1;
            throw;
        }
    }

    /// <summary>Calls one server after the other, until one answers.</summary>
    public async Task<T> AskAsync<T>(Func<LocalBroker, Task<T>> call, string route = "", int seconds = 3)
    {
        for (TimeSpan began = Kernel.Now; ; await Kernel.DelayAsync(TimeSpan.FromMilliseconds(50) + ((Kernel.Now - began) / 8)))
        {
            try
            {
                return await TryAsync(call, route, seconds);
            }
            catch (Exception e) when (IsPassing(e))
            {
                Require(Kernel.Now - began < Patience, $"No progress in {Name}: {e.Message}");
            }
        }
    }

    /// <summary>Runs a command that needs stopped consumers. A member whose leave was lost counts until its session ends.</summary>
    public async Task<T> AfterLastMemberAsync<T>(Func<Task<T>> command)
    {
        for (TimeSpan began = Kernel.Now; ; await Kernel.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            try
            {
                return await command();
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.GroupSubscribedToTopic)
            {
                Require(Kernel.Now - began < Patience, $"A stopped member stays in {Name}: {e.Message}");
            }
        }
    }

    /// <summary>Runs a command of the operator on a fresh view of the topics.</summary>
    public Task<T> OrderAsync<T>(Func<LocalBroker, Task<T>> command) => AskAsync(
        async broker =>
        {
            await broker.Cluster.ReadAsync(isFresh: true);
            return await command(broker);
        },
        seconds: 40);

    public Task OrderAsync(Func<LocalBroker, Task> command) => OrderAsync(async broker =>
    {
        await command(broker);
        return true;
    });

    public Task<TopicDescription?> FindAsync(string topic) => OrderAsync(broker => Task.FromResult(broker.Topics.Find(topic)));

    public Task<TopicDescription> DescribeAsync(string topic) => OrderAsync(broker => Task.FromResult(SimRemoteLog.Require(broker, topic)));

    /// <summary>Waits until nothing is wrong any more.</summary>
    /// <param name="findFault">Says what is still wrong, or returns null.</param>
    public async Task UntilAsync(Func<Task<string?>> findFault)
    {
        for (TimeSpan began = Kernel.Now; await findFault() is { } fault;)
        {
            Require(Kernel.Now - began < Patience, $"{fault} That has lasted for {Patience.TotalSeconds} s in {Name}.");
            await Kernel.DelayAsync(TimeSpan.FromMilliseconds(150) + ((Kernel.Now - began) / 8));
        }
    }

    /// <summary>Whether a client repeats its call after this error.</summary>
    public static bool IsPassing(Exception e) =>
        ClientLink.IsFailure(e) || e is BrokerException { Code: BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition };

    public static void Demand(BrokerErrorCode error, string? message = null)
    {
        if (error != BrokerErrorCode.None)
        {
            throw new BrokerException(error, message ?? $"The server answers {error}.");
        }
    }

    public void Dispose() => Cluster?.Dispose();

    private static ClusterMembership MembershipOf(string name) =>
        new() { AgentId = name, SessionTimeToLive = TimeSpan.FromSeconds(4.5), RenewInterval = TimeSpan.FromSeconds(1.5) };

    private BrokerPorts AddPorts(SimNode node, BrokerPorts ports) => ports with
    {
        Links = Others.ToDictionary(other => other.Name, IRemoteLog (other) => new SimRemoteLog(all.Network, node.Process, other)),
        LinkedSchemas = !features.Contains(Feature.Schemas) ? null
            : new SimRegistry(node, ports, Cluster is null ? World.Database.Store : ports.Metadata, all.Network, Others),
    };

    private async Task SuperviseAsync()
    {
        for (; ; await Kernel.DelayAsync(TimeSpan.FromMilliseconds(_random.Between(50, 500))))
        {
            foreach (SimNode node in Nodes.Where(node => !node.IsUp && !Held.Contains(node) && MachineOf(node) is not { IsHeld: true }))
            {
                Restart(node, MachineOf(node));
            }
        }
    }

    private void Restart(SimNode node, SimMachine? machine)
    {
        Exception? cause = machine?.Failure ?? node.Refusal;
        if (MayDisagree && cause is NodeRefusedException && cause.Message.Contains("may exist only in this", StringComparison.Ordinal))
        {
            Alarm = $"{node.Name} ends: {cause.Message}";
            Held.Add(node);
            return;
        }
        if (cause is NodeRefusedException { Reason: NodeRefusal.Folder }
            && (OnCopies.Remove(node) || (MayDisagree && cause.Message.Contains(NodeRefusedException.StartAnew, StringComparison.Ordinal))))
        {
            machine!.Wipe();
        }
        else if (cause is not null && !(machine?.Failure is null && (cause is IOException || ClientLink.IsFailure(cause))))
        {
            throw new InvariantException($"{node.Name} has ended by itself: {cause}");
        }
        Action start = machine is null ? node.Start : machine.Start;
        start();
        node.Process.Clock.Skew = Skews.GetValueOrDefault(node);
    }
}

using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Simulation.Recovery;

/// <summary>The servers of one database, with checkpoints. It starts them again when they end.</summary>
internal sealed class RecoverySite : IDisposable
{
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(40);

    private static readonly BrokerOptions Options = EngineOptions.Small with
    {
        Recovery = new() { Interval = TimeSpan.FromSeconds(25), Window = Window },
        Compaction = new() { Interval = TimeSpan.FromSeconds(10), DirtyWaitMax = TimeSpan.FromSeconds(5), KeyMapBytesMax = 64 << 10 },
        Merging = EngineOptions.Small.Merging with { ObjectsMin = 3 },
        Lifecycle = EngineOptions.Small.Lifecycle with { MilestoneInterval = TimeSpan.FromSeconds(10), DeleteDelay = TimeSpan.FromSeconds(15) },
    };

    private readonly Dictionary<SimNode, Action> _starts = [];
    private readonly SimCluster? _machines;

    /// <param name="durability">Local for one server, object for a fleet, and quorum for a fleet with replicas.</param>
    public RecoverySite(SimWorld world, Durability durability)
    {
        (World, _machines) = (world, durability == Durability.Quorum ? new(world.Kernel, new(3, 3)) : null);
        for (int i = durability switch { Durability.Local => 1, Durability.Object => 2, _ => 3 }; i > 0; i--)
        {
            Add(world.AddNode(Options, durability == Durability.Local ? null : name => new ClusterMembership { AgentId = name }), _machines?.Add($"zone{i}"));
        }
        world.Kernel.World.Start(SuperviseAsync);
    }

    public SimWorld World { get; }

    /// <summary>How long an export takes after its snapshot has begun.</summary>
    public TimeSpan ExportTime { get; set; } = TimeSpan.FromMilliseconds(20);

    public bool ExportsFail { get; set; }

    /// <summary>Whether ended servers stay down.</summary>
    public bool IsAbandoned { get; set; }

    public bool Serves => World.Nodes.All(node => node.Broker is not null);

    public void Dispose() => _machines?.Dispose();

    private void Add(SimNode node, SimMachine? machine)
    {
        node.AddPorts = ports => ports with
        {
            Replicas = machine?.CreateReplicaHost(TimeSpan.FromMilliseconds(200)),
            Exports = new TableExports(
                (work, ct) => ExportsFail ? throw new IOException("The simulated export fails.") : WorldCall.RunAsync(
                    node.Process, node.Process.Random.Duration(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(300)),
                    () => World.Database.Executor.ReadAsync(work, ct).GetAwaiter().GetResult(), ExportTime, inProcess: true, ct),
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
        for (; !IsAbandoned; await World.Kernel.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            foreach (SimNode node in World.Nodes.Where(node => !node.IsUp))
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

using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication;
using StreamHouse.Replication.Rosters;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>The machines of a Raft cluster, and a supervisor that restarts them. A sound node that ends by itself fails the run.</summary>
internal sealed class SimCluster : IDisposable
{
    private readonly List<SimMachine> _machines = [];
    private readonly SimImages _images = new();
    private readonly SimRandom _random;

    public SimCluster(SimKernel kernel, ClusterShape shape)
    {
        (Kernel, Shape, _random) = (kernel, shape, kernel.Random.Fork());
        Wires = new(kernel, _random.Fork(), _machines);
    }

    public SimKernel Kernel { get; }

    public ClusterShape Shape { get; }

    public SimWires Wires { get; }

    public IReadOnlyList<SimMachine> Machines => _machines;

    /// <summary>The node with the newest leadership, if one takes calls.</summary>
    public SimMachine? Leader => _machines.Where(m => m.IsUp && m.Node?.Inside.Replica?.Tenure is not null)
        .MaxBy(m => (m.Node!.Inside.Book.Cluster.Generation, m.Node.Inside.Replica!.Tenure!.Term));

    /// <summary>The tables that have applied the most.</summary>
    public SqlSession Truth => _machines.Where(m => m.Folder.Metadata is not null).MaxBy(m => (RecordOf(m)?.Cluster.Generation, HeadOf(m)))!.Folder.Metadata!.Writer;

    public Roster Roster => RosterSql.Read(Truth);

    public static NodeRecord? RecordOf(SimMachine machine) => machine is { IsUp: true, Node: { } node } ? node.Inside.Book.Record
        : machine.Folder.ReadRecord() is { } record ? NodeRecord.Decode(record, machine.Name)
        : null;

    /// <summary>The index of the last recording that has changed a machine's tables.</summary>
    public static long HeadOf(SimMachine machine) =>
        machine.Folder.Metadata?.Writer is { } tables && tables.Scalar("SELECT 1 FROM sqlite_master WHERE name = 'raft_position'") is not null
            ? tables.Scalar("SELECT head FROM raft_position")!.Value
            : 0;

    /// <summary>Adds a machine that is still down. The first ones are the seeds.</summary>
    public SimMachine Add(string zone = "")
    {
        int number = _machines.Count;
        _machines.Add(new(Kernel, Wires, _images, number, new()
        {
            Name = $"node{number}",
            Address = $"node{number}:1",
            Zone = zone,
            Seeds = [.. Enumerable.Range(0, Math.Min(3, Shape.Voters)).Select(seed => $"node{seed}:1")],
            Shape = Shape,
            Tick = TimeSpan.FromMilliseconds(50),
            ReplaceAfter = TimeSpan.FromSeconds(8),
            ReservedBytes = 16 * SimFolder.FileBytes,
            ScanInterval = TimeSpan.FromSeconds(6),
            SnapshotAfterBytes = 16 << 10,
            Version = "1.0.0",
        }));
        return _machines[^1];
    }

    public void Supervise() => Kernel.World.Start(async () =>
    {
        while (true)
        {
            foreach (SimMachine machine in _machines.Where(m => !m.IsUp && !m.IsHeld && _random.Chance(0.5)))
            {
                Restart(machine);
            }
            await Kernel.DelayAsync(_random.Duration(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2)));
        }
    });

    /// <summary>Whether all nodes that should run serve, the voters are complete, and no node is leaving.</summary>
    public bool IsSettled() => _machines.All(m => m.IsHeld || m.Serves) && Leader?.Node!.Admin.Current is { } report
        && report.Nodes.Count(n => n is { Seat: NodeSeat.Voter, IsLive: true }) == Shape.Voters
        && Roster.Nodes.All(n => n.State == NodeState.Member || (n.State == NodeState.Left && !n.IsSeated));

    public void Dispose()
    {
        _machines.ForEach(machine => machine.Dispose());
        _images.Dispose();
    }

    private void Restart(SimMachine machine)
    {
        if (machine.Failure is NodeRefusedException { Reason: NodeRefusal.Folder } && Roster.Find(machine.Name) is null)
        {
            machine.IsHeld = true;
        }
        else if (machine.Failure is null or NodeRefusedException { Reason: NodeRefusal.Recovered })
        {
            machine.Kill();
            machine.Start();
        }
        else
        {
            throw new InvariantException($"{machine.Name} has ended by itself, although its folder is sound: {machine.Failure}");
        }
    }
}

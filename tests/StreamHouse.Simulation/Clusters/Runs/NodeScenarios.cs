using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Routing;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>Real nodes of a Raft cluster under random faults, with wiped disks, cold starts, late joins and leaves.</summary>
internal sealed class RaftNodes : Scenario
{
    public override string Name => "raft nodes";

    public override async Task RunAsync(SimRun run)
    {
        ClusterShape shape = run.Random.Next(10) switch { 0 => new(5, 3), 1 => new(3, 1), 2 => new(1, 1), _ => new(3, 3) };
        int machines = shape.Voters + run.Random.Next(2);
        using ClusterRun nodes = new(run, shape, machines);
        SimMachine last = nodes.Cluster.Machines[^1];
        bool joinsLate = last.IsHeld = machines > shape.Voters && run.Random.Chance(0.5);
        await nodes.StartAsync();
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(4, 16));
        run.Kernel.Schedule(run.Kernel.World, length * run.Random.NextDouble(), _ => last.IsHeld &= !joinsLate, null);
        NodeFaults faults = new(nodes.Cluster, length, machine => shape.Copies > 1 && nodes.Objects.HasCopiesBesides(machine, 1))
        {
            Flip = nodes.Objects.FlipBits,
        };
        await run.WorkAsync(faults.Draw(run.Random.Fork()), length + TimeSpan.FromMilliseconds(1));
        await nodes.FinishAsync();
    }
}

/// <summary>A cluster of three nodes and some spare ones, in which one rare thing happens.</summary>
internal sealed class NodeIncident(string name, int machines, int copies, Func<SimRun, ClusterRun, Task> happen) : Scenario
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new NodeIncident("stalled proposal", 3, 3, StallAsync),
        new NodeIncident("deposed leader", 3, 3, (run, nodes) => DeposeAsync(run, nodes, nodes.Metadata.SwapAsync, nodes.Metadata.SwapAsync)),
        new NodeIncident("deposed reader", 3, 3, (run, nodes) =>
            DeposeAsync(run, nodes, store => nodes.Metadata.CommitAsync("deposed", store), store => nodes.Metadata.FetchAsync("deposed", store))),
        new NodeIncident("late writes", 3, 3, (run, nodes) => WaitAfterAsync(run, () => nodes.Cluster.Wires.Late = ("write", Seconds(13)), 16)),
        new NodeIncident("full disks", 3, 3, FillAsync),
        new NodeIncident("flipped bits", 3, 3, FlipAsync),
        new NodeIncident("unknown file", 3, 3, PlantAsync),
        new NodeIncident("moved objects", 4, 1, LeaveAsync),
        new NodeIncident("old log", 3, 3, RollBackLogAsync),
        new NodeIncident("wiped founder", 3, 3, WipeFounderAsync),
        new NodeIncident("hasty replacement", 3, 3, ReplaceHastilyAsync),
        new NodeIncident("slow image", 3, 3, DelayImageAsync),
        new NodeIncident("slow founding", 3, 3, (_, _) => Task.CompletedTask) { CopyTime = Seconds(45) },
        new NodeIncident("rolling upgrade", 3, 3, UpgradeAsync),
        new NodeIncident("loss after a write", 3, 3, (run, nodes) => LoseAfterAsync(run, nodes, n => nodes.Metadata.AllocateAsync(n.Metadata.Store))),
        new NodeIncident("loss after a PUT", 3, 3, (run, nodes) => LoseAfterAsync(run, nodes, n => nodes.Objects.PutNewAsync(n.Objects, run.Random))),
    ];

    public override string Name => name;

    /// <summary>How long the founder needs for an image. Both other voters ask for one at the same time.</summary>
    private TimeSpan CopyTime { get; init; }

    public override async Task RunAsync(SimRun run)
    {
        using ClusterRun nodes = new(run, new(3, copies), machines);
        nodes.Cluster.Machines[0].Folder.CopyTime = CopyTime;
        await nodes.StartAsync();
        await run.Kernel.DelayAsync(Seconds(4));
        await happen(run, nodes);
        await nodes.FinishAsync();
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private static Task WaitAfterAsync(SimRun run, Action act, double seconds)
    {
        act();
        return run.Kernel.DelayAsync(Seconds(seconds));
    }

    // A thread records a write, and stalls before it proposes. The simulation has no threads, so this plays that thread.
    private static async Task StallAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine leader = nodes.Cluster.Leader!;
        MetadataReplica replica = leader.Node!.Inside.Replica!;
        Queue<SqlWork> work = new([new SqlWork<int>(
            s => s.Execute("UPDATE producer_ids SET next_id = @next", ("@next", s.Scalar("SELECT next_id + 1 FROM producer_ids"))), CancellationToken.None)]);
        Recording stale = replica.Tables.Record(replica.Tables.Head, () => work.TryDequeue(out SqlWork? next) ? next : null, [])!;
        await run.Kernel.DelayAsync(Seconds(3));
        await ClusterRun.OnAsync(leader, _ => replica.Group.ProposeAsync(stale.Encode(), CancellationToken.None));
    }

    // The leader sleeps through an election and a write. It wakes up without a network, and gets the next call at once.
    private static async Task DeposeAsync(SimRun run, ClusterRun nodes, Func<IClusterMetadata, Task> write, Func<IClusterMetadata, Task> call)
    {
        SimMachine deposed = nodes.Cluster.Leader!;
        nodes.Cluster.Wires.Isolate(deposed, Seconds(12));
        deposed.Process.Pause();
        await run.UntilAsync(() => nodes.Cluster.Leader is { } leader && leader != deposed, "a second leader");
        await ClusterRun.OnAsync(nodes.Cluster.Leader!, node => write(node.Metadata.Store));
        deposed.Process.Resume();
        await ClusterRun.OnAsync(deposed, async node =>
        {
            try
            {
                await call(node.Metadata.Store);
            }
            catch (MetadataUnavailableException)
            {
                // The node has found no majority in time.
            }
        });
    }

    private static Task FillAsync(SimRun run, ClusterRun nodes) => WaitAfterAsync(
        run, () => nodes.Cluster.Machines.ToList().ForEach(m => m.Folder.Capacity -= m.Folder.FreeBytes - m.Options.ReservedBytes - SimFolder.FileBytes), 25);

    // The wiped node finds a damaged source for some of its objects.
    private static async Task FlipAsync(SimRun run, ClusterRun nodes)
    {
        await run.UntilAsync(() => nodes.Objects.HasCopiesBesides(nodes.Cluster.Machines[0], 2), "three copies of each object");
        nodes.Objects.FlipBits(nodes.Cluster.Machines[0]);
        nodes.Cluster.Machines[1].Wipe();
        await nodes.SettleAsync();
    }

    // Operators stop the next node when no copy is missing. That figure must include the objects that were written a moment before the loss.
    private static async Task ReplaceHastilyAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine leader = nodes.Cluster.Leader!, lost = nodes.Cluster.Machines.First(m => m != leader);
        await ClusterRun.OnAsync(leader, node => nodes.Objects.PutNewAsync(node.Objects, run.Random));
        await run.Kernel.DelayAsync(Seconds(0.1));
        string[] whole = [.. lost.Folder.Files.Stored.Keys.Where(key => CopiesOf(key) == 3)];
        lost.Wipe();
        lost.Start();
        for (int look = 0; look < 500; look++)
        {
            await run.Kernel.DelayAsync(Seconds(0.01));
            Require(
                leader.Node!.Admin.Current is not { MissingCopies: 0 } report || report.Nodes.All(n => n.State != NodeState.Left)
                    || whole.All(key => CopiesOf(key) is 0 or 3),
                "The leader reports no missing copies, although objects lack those of the replaced node.");
        }

        int CopiesOf(string key) => CopySql.Find(nodes.Cluster.Truth, key).Count(row => row.State == CopyState.Sound);
    }

    private static async Task PlantAsync(SimRun run, ClusterRun nodes)
    {
        string key = nodes.Objects.Plant(nodes.Cluster.Machines[2], run.Random);
        await run.Kernel.DelayAsync(Seconds(8));
        nodes.Objects.Expect(key);
    }

    // Each object has one copy. So a node that is down makes objects unreadable, and one that leaves takes their cached rows with it.
    private static async Task LeaveAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine leaving = nodes.Cluster.Machines.First(m => m != nodes.Cluster.Leader && m.Folder.Files.Stored.Count > 0);
        leaving.IsHeld = true;
        await WaitAfterAsync(run, leaving.Kill, 6);
        leaving.IsHeld = false;
        await nodes.SettleAsync();
        await ClusterRun.OnAsync(leaving, node => node.Admin.LeaveAsync(leaving.Name, null, force: false, CancellationToken.None));
        await run.UntilAsync(() => nodes.Cluster.Roster.Nodes.Any(n => n.State == NodeState.Left), "the end of the leave");
        await run.Kernel.DelayAsync(Seconds(4));
    }

    // The leader notices the lost entries. Without that leader, the node could not know them any more.
    private static async Task RollBackLogAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine victim = nodes.Cluster.Machines.First(m => m != nodes.Cluster.Leader);
        int length = victim.Folder.Log.Count;
        await run.Kernel.DelayAsync(Seconds(1));
        victim.Kill();
        victim.IsHeld = true;
        victim.Folder.Log.RemoveRange(length, victim.Folder.Log.Count - length);

        // Its first greetings get no answer. Otherwise they would tell it before its replica runs.
        nodes.Cluster.Wires.Isolate(victim, Seconds(2.5));
        victim.Start();
        await run.UntilAsync(() => victim.Failure is not null, "the end of a node with an old log");
        nodes.Cluster.Wires.Isolate(victim, Seconds(4));
        await WaitAfterAsync(run, victim.Start, 4);
        Require(victim.Failure is NodeRefusedException { Reason: NodeRefusal.Folder }, "A node has started again after it had lost entries.");
        victim.Wipe();
        victim.Start();
        victim.IsHeld = false;
    }

    private static async Task WipeFounderAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine founder = nodes.Cluster.Machines[0];
        await run.UntilAsync(() => nodes.Objects.HasCopiesBesides(founder, 1), "a second copy of each object");
        nodes.Cluster.Wires.Isolate(founder, Seconds(9));
        await WaitAfterAsync(run, founder.Wipe, 9);
    }

    // The first request for the image hangs. Then the copy takes longer than a call may.
    private static async Task DelayImageAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine wiped = nodes.Cluster.Machines.First(m => m != nodes.Cluster.Leader);
        await run.UntilAsync(() => nodes.Objects.HasCopiesBesides(wiped, 1), "a second copy of each object");
        nodes.Cluster.Wires.Late = (CallNames.OpenImage, Seconds(600));
        nodes.Cluster.Leader!.Folder.CopyTime = Seconds(12);
        wiped.Wipe();
        await nodes.SettleAsync();
        Require(nodes.Cluster.Wires.Late is null, "No node has asked for an image.");
    }

    // At the instant of the acknowledgement, all machines lose their power, and the one that has acknowledged loses its disk.
    private static async Task LoseAfterAsync(SimRun run, ClusterRun nodes, Func<ReplicatedNode, Task> write)
    {
        SimMachine leader = nodes.Cluster.Leader!;
        TimeSpan acknowledgedAt = default;
        await ClusterRun.OnAsync(leader, async node =>
        {
            await write(node);
            acknowledgedAt = run.Kernel.Now;
        });
        Require(run.Kernel.Now == acknowledgedAt, "Time has passed since the acknowledgement.");
        nodes.Cluster.Machines.ToList().ForEach(m => m.LosePower());
        leader.Wipe();
        await nodes.SettleAsync();
    }

    // The upgraded voter must lead and migrate. A voter with the older program must replay that, and start again afterwards.
    private static async Task UpgradeAsync(SimRun run, ClusterRun nodes)
    {
        SimMachine upgraded = nodes.Cluster.Machines.First(m => m != nodes.Cluster.Leader);
        int schema = Migrations.Current + 1;
        upgraded.Options = upgraded.Options with
        {
            Version = "1.1.0",
            Schema = schema,
            Migrate = session =>
            {
                session.ExecuteOnce("ALTER TABLE topics ADD COLUMN upgraded integer NOT NULL DEFAULT 7");
                return session.Execute("INSERT INTO schema_version VALUES (@version, @now)", ("@version", schema));
            },
        };
        upgraded.Kill();
        bool AllHaveSchema() => nodes.Cluster.Machines.All(m => m.Folder.Metadata!.Writer.Scalar("SELECT max(version) FROM schema_version") == schema);
        await run.UntilAsync(() => nodes.Cluster.Leader == upgraded && AllHaveSchema(), "a migration by the upgraded voter");
        nodes.Cluster.Machines.ToList().ForEach(m => m.LosePower());
        await nodes.SettleAsync();
        await run.UntilAsync(AllHaveSchema, "the replay of the migration after a power loss");
        Require(
            nodes.Cluster.Machines.All(m => m.Folder.Metadata!.Writer.Scalar("SELECT min(upgraded) FROM topics") == 7), "A voter lacks the new column.");
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Clusters.Runs;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Queues;

/// <summary>A queue under faults: on one server, a fleet with or without API servers, replicas, or a Raft cluster.</summary>
internal sealed class QueueScenario : Scenario
{
    public override string Name => "queues";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        run.World.Options = options => options with
        {
            Splits = new() { QuietTime = TimeSpan.FromSeconds(0.5), AcceptTimeMax = TimeSpan.FromSeconds(2) },
        };
        int kind = run.Random.Next(100);
        using SimCluster? cluster = kind < 1 ? new(run.Kernel, new(3, 3)) : null;
        using QuorumFleet? fleet = kind is >= 1 and < 7 ? new(run) { Tick = TimeSpan.FromMilliseconds(100) } : null;
        await (cluster is not null ? RaftEngines.StartAsync(run, cluster, 3)
            : fleet?.StartAsync(3) ?? (kind < 55 ? SingleNode.StartAsync(run) : SharedCluster.StartAsync(run, 2, kind < 85 ? 0 : 1 + (kind % 2))));
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(5, kind < 7 ? 8 : 12));
        QueueRun queue = new(run);
        QueueWorkload workload = new(queue, length);
        await workload.PrepareAsync(kind switch { < 7 => Durability.Quorum, < 48 => Durability.Local, _ => Durability.Object });

        SimRandom random = run.Random.Fork();
        List<Fault> faults = cluster is not null ? new NodeFaults(cluster, length, mayLose: _ => false).Draw(random)
            : fleet is not null ? new QuorumFaults(fleet, [new(queue.Topic.Id, 0)], length, mayWipe: false).Draw(random)
            : DrawFaults(random, run.World.Nodes.Count, length);
        workload.Start();
        await run.WorkAsync(faults, length * 1.01);
        run.Heal();
        fleet?.Heal();
        cluster?.Wires.Heal();
        cluster?.Machines.ToList().ForEach(machine => machine.Folder.Capacity = 1L << 40);
        await run.UntilAsync(() => workload.IsDone, "the end of the producer and the operator");
        await queue.AuditAsync();
        if (faults.Count == 0)
        {
            queue.Model.RequireAllDeliveries();
        }
        await run.AuditLeftoversAsync();
    }

    // The run is short, so all faults of a usual plan would leave no time for work.
    private static List<Fault> DrawFaults(SimRandom random, int nodes, TimeSpan length) =>
    [
        .. FaultPlan.Draw(random, nodes, length).Where(_ => random.Chance(0.4))
            .Concat(Enumerable.Range(0, random.Next(3)).Select(_ => DrawForQueues(random, length * random.NextDouble()))).OrderBy(fault => fault.At),
    ];

    private static Fault DrawForQueues(SimRandom random, TimeSpan at) => random.Chance(0.5)
        ? FaultPlan.OnMetadata(random, at, TimeSpan.FromMilliseconds(random.Between(100, 2000)))
        : new(at, "kill once the next write of a queue has taken effect", KillNextWriter);

    private static void KillNextWriter(SimWorld world)
    {
        world.Database.Committed += Crash;

        void Crash(SimTransaction transaction)
        {
            if (transaction.Name == nameof(IQueueStore.WriteQueuesAsync) && !world.IsHealed)
            {
                world.Database.Committed -= Crash;
                world.Nodes.FirstOrDefault(node => node.Process == transaction.Caller)?.Kill();
            }
        }
    }
}

using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Copies;
using StreamHouse.Simulation.Clusters.Checks;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>The real engine on each real node, with producers and readers, under the faults of <see cref="NodeFaults"/>.</summary>
internal sealed class RaftEngines : Scenario
{
    public override string Name => "raft engines";

    /// <summary>Starts machines whose processes run engines. The checks of the world read the tables that have applied the most.</summary>
    public static async Task StartAsync(SimRun run, SimCluster cluster, int machines)
    {
        run.World.Database.Replacement = () => new SqlMetadataStore(new InlineSqlExecutor(cluster.Truth));
        for (int i = 0; i < machines; i++)
        {
            SimMachine machine = cluster.Add();
            machine.Engine = run.World.AddNode(EngineOptions.Small, name => new ClusterMembership { AgentId = name });
            machine.Engine.Join = async () => await machine.TryJoinAsync() is { } node ? (node.Metadata.Store, node.Objects, node.NeedsRepair) : null;
            machine.Engine.AddPorts = ports => ports with
            {
                Replicas = machine.CreateReplicaHost(machine.Options.Tick),
                ClusterSize = machine.Node!.MeasureCluster,
                Nodes = machine.Node.Admin,
                ReadChangeMark = machine.Node.ReadChangeMark,
                MetadataWriteDuration = () => machine.Folder.ReportedWriteDuration,
            };
        }
        cluster.Supervise();
        new FolderWatch(cluster).Start();
        await SettleAsync(run, cluster);
    }

    public static Task SettleAsync(SimRun run, SimCluster cluster) => run.UntilAsync(
        () => cluster.IsSettled() && cluster.Machines.All(m => m.IsHeld || m.Engine!.Broker is not null), "a cluster whose engines all serve");

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await StartAsync(run, cluster, 3);
        await SharedCluster.AddTopicAsync(run, "topic");
        await SharedCluster.AddTopicAsync(run, "replicated", Durability.Quorum);
        ReplicaWatch replicas = new(run, cluster);
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(5, 20));
        NodeFaults faults = new(cluster, length, machine => MayLose(cluster, machine) && replicas.AreAllWhole());
        await run.WorkAsync(faults.Draw(run.Random.Fork()), length * 1.01);
        cluster.Wires.Heal();
        cluster.Machines.ToList().ForEach(m => m.Folder.Capacity = 1L << 40);
        await SettleAsync(run, cluster);
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        await SharedCluster.CheckLogsAsync(run, key => cluster.Machines.Max(m => m.Folder.Files.Stored.GetValueOrDefault(key)?.Length));
        await run.AuditLeftoversAsync();
    }

    private static bool MayLose(SimCluster cluster, SimMachine machine) => CopySql.ListKeys(cluster.Truth, "", int.MaxValue)
        .Where(copy => copy.State == CopyState.Sound).GroupBy(copy => copy.Key).All(copies => copies.Any(c => c.Node != SimCluster.RecordOf(machine)!.Id));
}

/// <summary>Two voters go on without the third, and are lost. The third recovers. Then they return with their longer logs.</summary>
internal sealed class RecoveredCluster : Scenario
{
    public override string Name => "recovered cluster";

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await RaftEngines.StartAsync(run, cluster, 3);
        SimMachine survivor = run.Random.Pick(cluster.Machines);
        SimMachine[] lost = [.. cluster.Machines.Where(m => m != survivor)];
        Hold(survivor);
        long lostId = 0;
        await run.UntilAsync(() => cluster.Leader is not null, "a leader without the survivor");
        for (int i = 0; i < 30; i++)
        {
            await ClusterRun.OnAsync(lost[0], async node => lostId = await node.Metadata.Store.AllocateProducerIdsAsync(1000, CancellationToken.None));
        }
        Array.ForEach(lost, Hold);

        await survivor.RecoverAsync();
        survivor.IsHeld = false;
        await run.UntilAsync(() => survivor.Engine!.Broker is not null, "the start of the recovered node");
        long id = 0;
        await ClusterRun.OnAsync(survivor, async node => id = await node.Metadata.Store.AllocateProducerIdsAsync(1, CancellationToken.None));
        Require(id > lostId, $"The recovered cluster has given out producer id {id}, but the lost one had reached {lostId}.");

        if (run.Random.Chance(0.5))
        {
            lost[1].Wipe();
        }
        lost[0].IsHeld = lost[1].IsHeld = false;
        await RaftEngines.SettleAsync(run, cluster);
        foreach (SimMachine machine in cluster.Machines)
        {
            await ClusterRun.OnAsync(machine, async node => Require(
                await node.Metadata.Store.AllocateProducerIdsAsync(1, CancellationToken.None) > id, $"{machine.Name} uses the metadata from before the recovery."));
        }
        Require(cluster.Roster.Nodes.Count(n => n.State == NodeState.Member) == 3, "The recovered cluster has not got its three nodes back.");
    }

    private static void Hold(SimMachine machine)
    {
        machine.IsHeld = true;
        machine.Kill();
    }
}

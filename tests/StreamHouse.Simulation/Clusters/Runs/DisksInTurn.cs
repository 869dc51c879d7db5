using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Copies;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>An operator replaces all disks, each as soon as the cluster allows it. Then the syncs of one node hang.</summary>
internal sealed class DisksInTurn : Scenario
{
    public override string Name => "disks in turn";

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await RaftEngines.StartAsync(run, cluster, 3);
        await SharedCluster.AddTopicAsync(run, "topic");
        await SharedCluster.AddTopicAsync(run, "replicated", Durability.Quorum);
        await run.WorkAsync([], TimeSpan.FromSeconds(1));
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        SimMachine? last = null;
        foreach (SimMachine machine in cluster.Machines)
        {
            await AwaitPermissionAsync(run, cluster, machine, last);
            Require(CopiesMin(cluster, without: machine) >= 2, $"{machine.Name} may be wiped, although objects lack their other copies.");
            (last = machine).Wipe();
        }
        await RaftEngines.SettleAsync(run, cluster);
        await SharedCluster.CheckLogsAsync(run, key => cluster.Machines.Max(m => m.Folder.Files.Stored.GetValueOrDefault(key)?.Length));

        await AwaitPermissionAsync(run, cluster, cluster.Machines[0], last);
        SimMachine stalled = cluster.Machines.First(m => m != cluster.Leader);
        stalled.Folder.ReportedWriteDuration = TimeSpan.FromSeconds(10);
        Require(await CheckAsync(stalled) is { WantsClients: false } h && h.Checks.Any(c => c.Name == HealthCheck.Disk), "A node with a hanging disk is ready.");
    }

    private static async Task AwaitPermissionAsync(SimRun run, SimCluster cluster, SimMachine machine, SimMachine? wiped)
    {
        for (int look = 0; !await MayWipeAsync(machine); look++)
        {
            Require(look < 600, $"{machine.Name} may never be wiped.");
            if (wiped is { Serves: true, Engine.Broker: not null } && await CheckAsync(wiped) is { State: HealthState.Ready, WantsClients: true })
            {
                Require(CopiesMin(cluster, without: null) == 3, $"{wiped.Name} is ready, although it lacks copies.");
            }
            await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(200));
        }
    }

    private static async Task<bool> MayWipeAsync(SimMachine machine)
    {
        try
        {
            return machine.Engine!.Broker is { } broker
                && (await broker.Cluster.CheckNodesAsync(machine.Node!.Admin, machine.Name, CancellationToken.None))[0].MayWipe;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TimedOut)
        {
            return false;
        }
    }

    private static Task<HealthReport> CheckAsync(SimMachine machine) => machine.Engine!.Broker!.Server.CheckHealthAsync(CancellationToken.None);

    // The files count, because the rows of a wiped folder stay until its node has entered again.
    private static int CopiesMin(SimCluster cluster, SimMachine? without) => CopySql.ListKeys(cluster.Truth, "", int.MaxValue)
        .Where(copy => copy.State == CopyState.Sound && cluster.Machines[0].Process.Clock.GetUtcNow().ToUnixTimeMilliseconds() - copy.StoredAt > 3000)
        .Min(copy => (int?)cluster.Machines.Count(m => m != without && m.Folder.Files.Stored.ContainsKey(copy.Key))) ?? 3;
}

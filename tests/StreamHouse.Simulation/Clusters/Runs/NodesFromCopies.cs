using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication;
using StreamHouse.Replication.Ports;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>A node comes back from a snapshot. Either the others know it better, or it forms a majority with a stale node.</summary>
internal sealed class NodesFromCopies : Scenario
{
    public override string Name => "nodes from copies";

    public override async Task RunAsync(SimRun run)
    {
        await RestartCopyAsync(run);
        await ShortenAsync(run, isLeader: true);
        await ShortenAsync(run, isLeader: false);
        await ShortenUnseenAsync(run, hasStaleRestarted: false);
        await ShortenUnseenAsync(run, hasStaleRestarted: true);
        await OutvoteAsync(run, hasRestarted: false);
        await OutvoteAsync(run, hasRestarted: true);
        await OutvoteAsync(run, hasRestarted: false, isPlanned: true);
        await RecoverAsync(run);
    }

    // The copy starts so often that its counter passes that of the lost run.
    private static async Task RestartCopyAsync(SimRun run)
    {
        using SimCluster cluster = await StartAsync(run);
        SimMachine copied = cluster.Machines[1];
        Action restore = Snapshot(copied);
        await RestartAsync(run, cluster, copied);
        restore();
        cluster.Wires.Isolate(copied, TimeSpan.FromSeconds(2.5));
        for (int start = 0; start < 3; start++)
        {
            copied.Kill();
            copied.Start();
            await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        }
        await RequireRefusalAsync(run, copied, "a copy or an old backup");
        cluster.Machines.ToList().ForEach(m => m.Kill());
    }

    // The copy has all starts of its folder. It must not vote for the stale node while the third one runs.
    private static async Task ShortenAsync(SimRun run, bool isLeader)
    {
        using SimCluster cluster = await StartAsync(run);
        SimMachine[] machines = [.. cluster.Machines.OrderBy(m => m == cluster.Leader != isLeader)];
        (SimMachine copied, SimMachine stale, SimMachine whole) = (machines[0], machines[1], machines[2]);
        Action restore = Snapshot(copied);
        stale.Kill();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        restore();
        stale.Start();
        copied.Start();
        await RequireRefusalAsync(run, copied, "knows that it has synced");
        await run.UntilAsync(() => stale.Serves && whole.Serves && cluster.Leader is not null, "a majority of the two others");
        Array.ForEach(machines, m => m.Kill());
    }

    // The leader returns from its copy before it has told anybody what it has synced.
    private static async Task ShortenUnseenAsync(SimRun run, bool hasStaleRestarted)
    {
        using SimCluster cluster = await StartAsync(run);
        SimMachine[] machines = [.. cluster.Machines.OrderBy(m => m != cluster.Leader)];
        (SimMachine copied, SimMachine stale, SimMachine whole) = (machines[0], machines[1], machines[2]);
        Action restore = Snapshot(copied);
        cluster.Wires.Isolate(stale, TimeSpan.FromMinutes(1));

        // This write changes no polled row, so the leader sends no news.
        copied.Process.Start(() => copied.Node!.Metadata.Store.AllocateProducerIdsAsync(1, CancellationToken.None));
        await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(40));
        restore();
        cluster.Wires.Heal();
        cluster.Wires.Cut(whole, stale, TimeSpan.FromSeconds(10));
        if (hasStaleRestarted)
        {
            stale.Kill();
            stale.Start();
        }
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(4));
        copied.Start();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(4));
        Require(copied.Node?.Inside.Replica is null, "The copy of a leader takes part in an election.");
        await (hasStaleRestarted ? Task.CompletedTask : RequireRefusalAsync(run, copied, "a majority of the voters would lack it"));
        await run.UntilAsync(() => stale.Serves && whole.Serves && cluster.Leader is not null, "a majority of the two others");
        Array.ForEach(machines, m => m.Kill());
    }

    private static async Task OutvoteAsync(SimRun run, bool hasRestarted, bool isPlanned = false)
    {
        using SimCluster cluster = await StartAsync(run);
        SimMachine[] machines = [.. cluster.Machines.OrderBy(m => m != cluster.Leader)];
        (SimMachine whole, SimMachine copied, SimMachine stale) = (machines[0], machines[1], machines[2]);
        Action restore = Snapshot(copied);
        stale.Process.Start(async () =>
        {
            // After a planned stop, the leader dies before it can notice the absence by itself.
            if (isPlanned)
            {
                await stale.Node!.DisposeAsync();
                whole.Kill();
            }
            stale.Kill();
        });

        // No client writes metadata, as with quorum topics.
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        if (hasRestarted)
        {
            await RestartAsync(run, cluster, copied);
        }
        whole.Kill();
        restore();
        copied.Start();
        stale.Start();
        await run.UntilAsync(() => copied.Serves && stale.Serves, "a majority that nobody contradicts");
        whole.Start();
        await RequireRefusalAsync(run, whole, "may exist only in this folder");
        Require(whole.Node!.Inside.Replica is null && copied.Serves && stale.Serves, "Two histories have met in Raft.");

        // A simulated process ends without its last words, so the next start says them.
        whole.Start();
        await run.UntilAsync(
            () => stale.Node!.Admin.Current.Nodes.Any(n => n.Name == whole.Name && n.Progress.Contains("only in its folder", StringComparison.Ordinal)),
            "a report of the loss");
        Array.ForEach(machines, m => m.Kill());
    }

    // After a recovery, a log may be shorter than a node of the old generation remembers. But it is no copy.
    private static async Task RecoverAsync(SimRun run)
    {
        using SimCluster cluster = await StartAsync(run);
        (SimMachine survivor, SimMachine follower, SimMachine running) = (cluster.Machines[0], cluster.Machines[1], cluster.Add());
        running.Start();
        await run.UntilAsync(() => running.Serves, "a fourth node");
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.Machines.Where(m => m != running).ToList().ForEach(m => m.LosePower());
        await survivor.RecoverAsync();

        // The fourth node first hears of the recovery from a former voter, which has set its log aside.
        cluster.Wires.Isolate(running, TimeSpan.FromMinutes(1));
        survivor.Start();
        follower.Start();
        await run.UntilAsync(() => follower.Failure is not null, "the news of the recovery");
        survivor.Kill();
        cluster.Wires.Heal();
        follower.Start();
        await run.UntilAsync(() => follower.Failure is not null || follower.Node?.Inside.Replica is not null, "a start after the recovery");
        Require(follower.Failure is null, $"{follower.Name} was refused after a recovery: {follower.Failure?.Message}");
        cluster.Machines.ToList().ForEach(m => m.Kill());
    }

    private static async Task<SimCluster> StartAsync(SimRun run)
    {
        SimCluster cluster = new(run.Kernel, new(3, 3));
        Array.ForEach([cluster.Add(), cluster.Add(), cluster.Add()], machine => machine.Start());
        await run.UntilAsync(cluster.IsSettled, "a cluster");
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2));
        return cluster;
    }

    private static async Task RestartAsync(SimRun run, SimCluster cluster, SimMachine machine)
    {
        machine.Kill();
        machine.Start();
        await run.UntilAsync(() => machine.Serves && cluster.Leader is not null, "a restart");
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2));
    }

    private static async Task RequireRefusalAsync(SimRun run, SimMachine machine, string reason)
    {
        await run.UntilAsync(() => machine.Failure is not null, $"the refusal of {machine.Name}");
        Require(
            machine.Failure is NodeRefusedException && SimCluster.RecordOf(machine)!.Verdict?.Contains(reason, StringComparison.Ordinal) == true,
            $"{machine.Name} has ended for another reason: {machine.Failure}");
    }

    private static Action Snapshot(SimMachine machine)
    {
        (byte[] record, LogRecord[] log) = (machine.Folder.ReadRecord()!, [.. machine.Folder.Log]);
        IMetadataImage tables = machine.Folder.Metadata!.CopyNow();
        return () =>
        {
            machine.Kill();
            machine.Folder.WriteRecord(record);
            machine.Folder.Log.Clear();
            machine.Folder.Log.AddRange(log);
            machine.Folder.Metadata.Install(tables);
        };
    }
}

using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>
/// The metadata's leader restarts with a clock that is 20 hours ahead, and another node with one that is as far behind. A stop can last that long,
/// so only the other clocks show the error. Records that are kept for an hour must stay, and a short retention must still work.
/// At last, the leader's clock is set back while it runs. The session of a dead node must still end.
/// </summary>
internal sealed class OneWrongClock : Scenario
{
    private static readonly TimeSpan Error = TimeSpan.FromHours(20);

    public override string Name => "one wrong clock";

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        run.World.ClocksAgree = false;
        await RaftEngines.StartAsync(run, cluster, 3);
        for (int i = 0; i < 3; i++)
        {
            await SharedCluster.AddTopicAsync(run, $"topic{i}");
        }
        await run.WorkAsync([], TimeSpan.FromSeconds(1));
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        await RetainAsync(run, "3600000");

        SimMachine ahead = cluster.Leader!, behind = cluster.Machines.First(m => m != ahead);
        await RestartAsync(run, cluster, ahead, Error);
        Require(Count(cluster, "log_start_offset > 0") == 0 && Count(cluster, "end_offset > 0") >= 3, "The clock of one node has deleted records.");

        await RetainAsync(run, "1000");
        await run.UntilAsync(() => Count(cluster, "log_start_offset < end_offset") == 0, "retention by the majority's time");

        await RestartAsync(run, cluster, behind, -Error);
        TimeSpan lag = behind.Process.Clock.GetUtcNow() + Error - behind.Engine!.Broker!.Clock.GetUtcNow();
        Require(lag.Duration() < TimeSpan.FromMinutes(1), $"{behind.Name} stamps records with a time that is {lag} behind.");

        SimMachine leader = cluster.Leader!, dead = cluster.Machines.First(m => m != leader);
        dead.IsHeld = true;
        dead.LosePower();
        leader.Process.Clock.Skew -= Error;
        await run.UntilAsync(() => cluster.Truth.Scalar("SELECT count(*) FROM sessions") == 2, "the end of a dead node's session");
    }

    private static long Count(SimCluster cluster, string condition) => cluster.Truth.Scalar($"SELECT count(*) FROM partition_leases WHERE {condition}")!.Value;

    private static async Task RetainAsync(SimRun run, string ms)
    {
        foreach (TopicId topic in run.Model.Topics.Select(t => t.Id))
        {
            await run.World.Nodes[0].Broker!.TopicAdmin.SetConfigAsync(topic, EngineOptions.Topic.With("retention.ms", ms), CancellationToken.None);
        }
    }

    private static async Task RestartAsync(SimRun run, SimCluster cluster, SimMachine machine, TimeSpan skew)
    {
        machine.Kill();
        machine.Skew = skew;
        await RaftEngines.SettleAsync(run, cluster);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(45));
    }
}

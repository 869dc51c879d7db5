using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Many agents in three zones form the partitions, lose a zone and recover. Then one more joins, and gets about its share.</summary>
internal sealed class QuorumScale(string name, int agents, int partitions) : Scenario
{
    private const int Topics = 10;

    public static QuorumScale Small { get; } = new("twelve nodes", 12, 120);

    public static QuorumScale Large { get; } = new("hundred nodes", 100, 10_000);

    public override string Name => name;

    public override long StepsMax => agents * 2_000_000L;

    public override async Task RunAsync(SimRun run)
    {
        run.World.Database.SharedChanges = new();
        using QuorumFleet fleet = new(run) { Tick = TimeSpan.FromMilliseconds(100) };
        fleet.Options = fleet.Options with { Quorum = new() { BalanceAfter = TimeSpan.FromSeconds(2) } };
        await fleet.StartAsync(agents);
        List<QuorumScript> written = [];
        for (int i = 0; i < Topics; i++)
        {
            written.Add(new(run, fleet, run.Random.Pick(await fleet.CreateAsync($"topic{i}", partitions / Topics, new(Factor: 3)))));
        }
        await fleet.SettleAsync();
        await WriteAsync("have formed");

        List<SimMachine> zone = [.. fleet.Machines.Where(m => m.Options.Zone == "zone1")];
        zone.ForEach(m => m.IsHeld = true);
        zone.ForEach(m => m.LosePower());
        await run.UntilAsync(() => fleet.Rows.All(fleet.IsLed), "a leader for each partition without one zone");
        await WriteAsync("have leaders without one zone");
        zone.ForEach(m => m.IsHeld = false);
        await fleet.SettleAsync();
        await WriteAsync("have recovered");

        await JoinAsync(run, fleet);
        await WriteAsync("are balanced");
        await SharedCluster.CheckLogsAsync(run);

        async Task WriteAsync(string state)
        {
            run.Kernel.Trace.Add("scale", $"{partitions} partitions {state}");
            await TaskWaits.AllAsync(written.Select(async script =>
            {
                await script.AppendAsync();
                return true;
            }));
        }
    }

    private static HashSet<(long, ReplicaKey)> ReplicasOf(QuorumFleet fleet) =>
        [.. fleet.Rows.SelectMany(r => r.Replicas!.Wanted, (r, k) => (r.GroupId, k))];

    // With 100 agents, twice the share of one is 2 % of the replicas.
    private async Task JoinAsync(SimRun run, QuorumFleet fleet)
    {
        HashSet<(long, ReplicaKey)> before = ReplicasOf(fleet);
        SimMachine added = fleet.Add();
        for (long version = 0; version != fleet.View.Version; await run.Kernel.DelayAsync(TimeSpan.FromSeconds(5)))
        {
            version = fleet.View.Version;
        }
        await fleet.SettleAsync();
        (int moved, int received, int share) = (ReplicasOf(fleet).Except(before).Count(), fleet.HostOf(added).Replicas.Count, before.Count / agents);
        run.Kernel.Trace.Add("scale", $"a join has moved {moved} of {before.Count} replicas");
        Require(
            moved < 2 * share && received > share / 2, $"A join has moved {moved} of {before.Count} replicas, {received} of them to the new agent.");
    }
}

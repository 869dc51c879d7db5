using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Balancing;

/// <summary>One agent leads all busy partitions. The balancer works under all faults, often dies with its plan, and meets an operator.</summary>
internal sealed class BalanceScenario : Scenario
{
    public override string Name => "balance";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        using BalanceRun balance = new(run);
        (int agents, bool hasObjects, bool hasQuorums) = run.Random.Pick<(int, bool, bool)>(
            [(2, true, false), (3, true, false), (3, true, false), (3, false, true), (3, false, true), (4, false, true), (4, true, true)]);
        await balance.StartAsync(agents);
        TopicPartition[] objects = hasObjects ? await balance.CreateAsync("objects", agents * agents, Durability.Object) : [];
        TopicPartition[] quorums = hasQuorums ? await balance.CreateAsync("quorums", agents * 3, Durability.Quorum) : [];
        await balance.AwaitAssignedAsync();
        SimMachine hot = run.Random.Pick(balance.Fleet.Machines);
        balance.Load(hot, objects, hasQuorums ? 2 : agents);
        balance.Load(hot, quorums, hasObjects ? 2 : 3);
        double skew = balance.Watch.Skew;

        KillWithPlans(run, balance);
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(5, 9));
        List<Fault> faults = new QuorumFaults(balance.Fleet, [.. balance.Watch.Rates.Keys, balance.Watch.FirstShard], length, mayWipe: false)
            .Draw(run.Random.Fork());
        Task interfering = run.Random.Chance(0.4) ? InterfereAsync(run, balance, hot, length) : Task.CompletedTask;
        await run.WorkAsync(faults, length * 1.01);
        balance.Heal();
        await interfering;

        // With four agents and three replicas, the loads cannot always be even. But they must improve.
        await balance.SettleAsync(agents < 4 ? 1.2 : skew * 0.9);
        await balance.FinishAsync();
        await run.AuditLeftoversAsync();
    }

    private static void KillWithPlans(SimRun run, BalanceRun balance)
    {
        int kills = run.Random.Chance(0.4) ? 1 : 0;
        run.World.Database.Committed += transaction =>
        {
            if (transaction is { Argument: BalancePlan, Result: true } && kills-- > 0)
            {
                run.Kernel.Trace.Add("fault", $"the balancer dies with its plan");
                SimMachine author = balance.Balancer;
                run.Kernel.Schedule(run.Kernel.World, TimeSpan.Zero, _ => author.Kill(), null);
            }
        };
    }

    private static async Task InterfereAsync(SimRun run, BalanceRun balance, SimMachine hot, TimeSpan length)
    {
        await run.Kernel.DelayAsync(length * run.Random.NextDouble());
        if (run.Random.Chance(0.5))
        {
            TopicPartition pinned = run.Random.Pick([.. balance.Watch.Rates.Keys]);
            await TryAsync(() => balance.AskAsync(cluster => cluster.Admin.MoveAsync(pinned, hot.Engine!.Name, CancellationToken.None)));
            return;
        }
        await TryAsync(() => balance.SetAsync("off"));
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2 * run.Random.NextDouble()));
        while (!await TryAsync(() => balance.SetAsync("load")))
        {
            await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(200));
        }
    }

    private static async Task<bool> TryAsync(Func<Task> request)
    {
        try
        {
            await request();
            return true;
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            return false;
        }
    }
}

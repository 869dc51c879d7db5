using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Metadata;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Balancing;

/// <summary>A short story of the balancer, without random faults.</summary>
internal sealed class BalanceIncident(string name, int agents, Func<SimRun, BalanceRun, Task> story) : Scenario
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new BalanceIncident("hot spot", 3, HotSpotAsync), new BalanceIncident("huge partition", 3, HugePartitionAsync),
        new BalanceIncident("deposed balancer", 3, DeposedBalancerAsync), new BalanceIncident("crowded voters", 6, CrowdedVotersAsync),
    ];

    public override string Name => name;

    public override async Task RunAsync(SimRun run)
    {
        using BalanceRun balance = new(run);
        await balance.StartAsync(agents);
        await story(run, balance);
        await balance.FinishAsync();
    }

    // The dry run shows the moves while the balancer is off. They are made once when it is on, and undone when it is off again.
    private static async Task HotSpotAsync(SimRun run, BalanceRun balance)
    {
        await balance.SetAsync("off");
        TopicPartition[] partitions = await CreateAsync(balance);
        SimMachine hot = run.Random.Pick(balance.Fleet.Machines);
        balance.Watch.IsUndisturbed = true;
        balance.Load(hot, partitions, 6);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(6));
        BalanceInfo dry = await balance.PlanAsync();
        Require(dry is { IsOn: false, Planned.Count: >= 3, Made: [] }, $"The dry run shows {dry.Planned.Count} steps: {dry.Summary}");

        await balance.SetAsync("load");
        await balance.SettleAsync(skewMax: 1.2);
        Require(balance.Watch.Steps.Count <= 5, $"The balancer has needed {balance.Watch.Steps.Count} steps, where four suffice.");

        await balance.SetAsync("off");
        await balance.AwaitAssignedAsync();
        Require(balance.Watch.Rates.Keys.All(p => balance.Fleet.LeaderOf(p) == hot), "With balance=off the partitions have not returned.");
    }

    private static async Task HugePartitionAsync(SimRun run, BalanceRun balance)
    {
        TopicPartition[] partitions = await CreateAsync(balance);
        balance.Watch.IsUndisturbed = true;
        balance.Load(run.Random.Pick(balance.Fleet.Machines), partitions, 1, batchBytes: 8000);
        balance.Fleet.Machines.ToList().ForEach(agent => balance.Load(agent, partitions, 1, batchBytes: 200));

        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(8));

        Require(balance.Watch.Steps.Count == 0, "The balancer has made a step that gains almost nothing.");
        LoadsInfo loads = await balance.Fleet.AskAsync(broker => broker.Loads.DescribeAsync(CancellationToken.None));
        Require(loads.Partitions is [{ HotSince: not null, LargestKeyShare: 1 }, { HotSince: null }, ..], "The huge partition is not shown as hot.");
    }

    // The first plan reaches the metadata only after its author has handed over the shard.
    private static async Task DeposedBalancerAsync(SimRun run, BalanceRun balance)
    {
        TopicPartition[] partitions = await CreateAsync(balance);
        SimMachine first = balance.Balancer;
        balance.Load(balance.Fleet.Machines.First(agent => agent != first), partitions, 4);
        (SimDatabase database, bool isSent) = (run.World.Database, false);
        database.Calling = (_, call) =>
        {
            bool isFirstPlan = call == nameof(IBalanceStore.StorePlanAsync) && !isSent;
            database.Faults = isFirstPlan ? new() { PausedUntil = run.Kernel.Now + TimeSpan.FromSeconds(4) } : new();
            isSent |= isFirstPlan;
        };
        await run.UntilAsync(() => isSent, "a plan");

        await balance.AskAsync(cluster => cluster.Admin.SetDrainingAsync(first.Engine!.Name, draining: true, CancellationToken.None));

        await run.UntilAsync(() => balance.Watch.RefusedPlans > 0, "the refusal of the late plan");
        await balance.SettleAsync(skewMax: 1.2);
    }

    // Three agents share the leaders of the busy partitions evenly, and hold all their replicas. Only moves of replicas help.
    private static async Task CrowdedVotersAsync(SimRun run, BalanceRun balance)
    {
        await balance.AwaitAssignedAsync();
        TopicPartition[] partitions = await balance.CreateAsync("quorums", 24, Durability.Quorum);
        await balance.AwaitAssignedAsync();
        IGrouping<string, TopicPartition> crowded = partitions
            .GroupBy(p => string.Join(',', balance.Fleet.View.FindLease(p)!.Replicas!.WantedHolders().Order())).MaxBy(group => group.Count())!;
        balance.Fleet.Machines.ToList().ForEach(agent => balance.Load(agent, crowded, 2));

        await balance.SettleAsync(skewMax: 1.6);

        Require(balance.Watch.Steps.Exists(step => step.Action == BalanceStepKind.MoveReplica), "No replica has moved.");
    }

    private static async Task<TopicPartition[]> CreateAsync(BalanceRun balance)
    {
        TopicPartition[] partitions = await balance.CreateAsync("objects", 18, Durability.Object);
        await balance.AwaitAssignedAsync();
        return partitions;
    }
}

using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Balancing;

/// <summary>Many agents have the same load, until one gets five times as much. They settle, and then nothing moves.</summary>
internal sealed class BalanceScale(string name, int agents, int partitions) : Scenario
{
    public static BalanceScale Small { get; } = new("hot spot of ten", 10, 400);

    public static BalanceScale Large { get; } = new("hot spot of a hundred", 100, 10_000);

    public override string Name => name;

    public override long StepsMax => agents * 2_000_000L;

    public override async Task RunAsync(SimRun run)
    {
        run.World.Database.SharedChanges = new();
        using BalanceRun balance = new(run);
        await balance.StartAsync(agents);
        TopicPartition[] objects = await balance.CreateAsync("objects", partitions / 10 * 9, Durability.Object);
        TopicPartition[] quorums = await balance.CreateAsync("quorums", partitions / 10, Durability.Quorum);
        await balance.AwaitAssignedAsync();
        balance.Watch.IsUndisturbed = true;
        foreach (SimMachine agent in balance.Fleet.Machines)
        {
            balance.Load(agent, objects, 1, batchBytes: 4000);
        }
        SimMachine hot = run.Random.Pick(balance.Fleet.Machines);
        balance.Load(hot, objects, 28, batchBytes: 550);
        balance.Load(hot, quorums, 2, batchBytes: 550);
        (double skew, TimeSpan began) = (balance.Watch.Skew, run.Kernel.Now);

        await balance.SettleAsync(skewMax: 1.2);

        (int steps, TimeSpan settledAt) = (balance.Watch.Steps.Count, balance.Watch.ChangedAt);
        run.Kernel.Trace.Add("scale", $"{steps} steps in {settledAt - began} have lowered the skew from {skew} to {balance.Watch.Skew}");
        Require(skew > 3 && steps <= 40, $"The balancer has needed {steps} steps for 30 partitions, at {skew} times the mean.");
        await run.Kernel.DelayAsync(balance.Fleet.Options.Balance.StayFor * 3);
        Require(balance.Watch.ChangedAt == settledAt, "Partitions have moved after the load was even.");
        await balance.FinishAsync();
    }
}

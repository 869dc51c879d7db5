using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Splits;

/// <summary>The scenarios of splits.</summary>
internal sealed class SplitScenarios(string name, Func<SimRun, SplitRun, Task> script) : Scenario
{
    /// <summary>Those that run with each seed.</summary>
    public static IReadOnlyList<Scenario> Every { get; } = [new SplitScenarios("splits", UnderFaultsAsync)];

    /// <summary>Those that run only in tests or on request.</summary>
    public static IReadOnlyList<Scenario> Incidents { get; } =
    [
        new SplitScenarios("calm split", CalmAsync), new SplitScenarios("idle parent", IdleParentAsync),
        new SplitScenarios("split unseen", UnseenAsync), new SplitScenarios("slow retry", SlowRetryAsync),
    ];

    public override string Name => name;

    public override Task RunAsync(SimRun run) => script(run, new SplitRun(run));

    // One server, a fleet behind API servers, or replicas. The topic is split once or twice under all faults.
    private static async Task UnderFaultsAsync(SimRun run, SplitRun split)
    {
        int kind = run.Random.Next(10);
        using QuorumFleet? fleet = kind < 2 ? new(run) : null;
        await (fleet?.StartAsync(3) ?? (kind < 5 ? SingleNode.StartAsync(run) : SharedCluster.StartAsync(run, 2, 2, run.Random.Chance(0.3))));
        await split.CreateAsync(run.Random.Between(1, 2), fleet is not null ? Durability.Quorum : kind < 4 ? Durability.Local : Durability.Object);
        await split.AddGroupAsync("classic", isClassic: true);
        await split.AddGroupAsync("assigned", isClassic: false);
        run.Add(new KafkaKeyProducer(run.World, split.Model, "kafka", split.Topic, split.Hash, isPrompt: false));
        run.Add(new ClientKeyProducer(run.World, split.Model, "client", split.Topic.Name));
        TimeSpan length = TimeSpan.FromSeconds(fleet is null ? run.Random.Between(15, 50) : run.Random.Between(8, 16));
        TopicPartition[] parents = [.. Enumerable.Range(0, split.Topic.Partitions).Select(p => new TopicPartition(split.Topic.Id, p))];
        Task operating = OperateAsync(run, split, length);
        await run.WorkAsync(
            fleet is null ? FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length)
                : new QuorumFaults(fleet, parents, length, mayWipe: false).Draw(run.Random.Fork()),
            length * 1.01);
        if (fleet is null)
        {
            run.Actors.Where(actor => actor is not OrderedMember).ToList().ForEach(producer => producer.Finishing = true);
            await run.HealAsync();
        }
        fleet?.Heal();
        await run.UntilAsync(() => operating.IsCompleted, "the end of the splits");
        await operating;
        await split.AuditAsync();
    }

    private static async Task OperateAsync(SimRun run, SplitRun split, TimeSpan length)
    {
        for (int splits = run.Random.Between(1, 2); splits > 0; splits--)
        {
            await (run.Random.Chance(0.4) ? split.TryTransactAsync(0, commits: run.Random.Chance(0.5)) : Task.CompletedTask);
            await split.SplitAsync(run.Random.Duration(TimeSpan.Zero, length / 3));
        }
    }

    // No faults. A producer that learns of the split at once loses none of the batches that it still has for the parent.
    private static async Task CalmAsync(SimRun run, SplitRun split)
    {
        await SingleNode.StartAsync(run);
        await split.CreateAsync(1, Durability.Object);
        await split.AddGroupAsync("group", isClassic: run.Random.Chance(0.5));
        run.Add(new KafkaKeyProducer(run.World, split.Model, "kafka", split.Topic, split.Hash, isPrompt: true));
        await run.WorkAsync([], TimeSpan.FromSeconds(5));
        await split.SplitAsync(TimeSpan.Zero);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        await split.AuditAsync();
    }

    // The parent ends with markers and an aborted record, and gets nothing more.
    private static async Task IdleParentAsync(SimRun run, SplitRun split)
    {
        await SharedCluster.StartAsync(run, 2, 1);
        await split.CreateAsync(1, Durability.Object);
        await split.AddGroupAsync("classic", isClassic: true);
        await split.AddGroupAsync("assigned", isClassic: false);
        await split.SendAsync(split.MakeMoved(), 0);
        await split.TryTransactAsync(0, commits: true);
        await run.WorkAsync([], TimeSpan.FromSeconds(2));
        await split.TryTransactAsync(0, commits: false);
        await split.SplitAsync(TimeSpan.FromSeconds(2));
        await split.SendAsync(split.MakeMoved(), 1);
        await split.AuditAsync();
    }

    // A server tells a producer of the split by a refusal, and the retry takes as long as that of franz-go.
    private static async Task SlowRetryAsync(SimRun run, SplitRun split)
    {
        await SharedCluster.StartAsync(run, 2, 1);
        await split.CreateAsync(1, Durability.Object);
        await split.AddGroupAsync("group", isClassic: run.Random.Chance(0.5));
        await split.SendAsync(split.MakeMoved(), 0);
        await run.WorkAsync([], TimeSpan.FromSeconds(1));
        await split.BeginWithRefusalAsync();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(5));
        KeyedRecord retried = split.MakeMoved();
        await split.SendAsync(retried, 0);
        if (retried.IsRefused)
        {
            throw new InvariantException("The parent has ended before the retry of a producer that was refused for the split.");
        }
        await split.SendAsync(split.MakeMoved(), 1);
        await split.AuditAsync();
    }

    // The followers read no changes. One of them then wins the election, and gets a moved key.
    private static async Task UnseenAsync(SimRun run, SplitRun split)
    {
        using QuorumFleet fleet = new(run);
        await fleet.StartAsync(3);
        await split.CreateAsync(1, Durability.Quorum);
        await fleet.SettleAsync();
        TopicPartition parent = new(split.Topic.Id, 0);
        SimNode leader = await SharedCluster.HolderAsync(run, parent);
        await split.SendAsync(split.MakeMoved(), 0);
        run.World.Database.StuckViews.UnionWith(run.World.Nodes.Where(n => n.Leads && n != leader).Select(n => n.Process.Name));
        await split.SplitAsync(TimeSpan.Zero);
        fleet.LeaderOf(parent)!.IsHeld = true;
        fleet.LeaderOf(parent)!.Kill();
        await split.SendAsync(split.MakeMoved(), 0, await SharedCluster.HolderAsync(run, parent, former: leader));
        run.World.Database.StuckViews.Clear();
        fleet.Machines.ToList().ForEach(machine => machine.IsHeld = false);
        await fleet.SettleAsync();
        await split.AuditAsync();
    }
}

using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mixed;

/// <summary>Switches on a random subset of the features, and lets an <see cref="Operator"/> use them.</summary>
/// <param name="name">Its name.</param>
/// <param name="only">The features of every run. By default the seed chooses.</param>
/// <param name="hasCluster">Whether every run has a Raft cluster.</param>
internal sealed class MixedScenario(string name = "mixed", Feature[]? only = null, bool hasCluster = false) : Scenario
{
    private static readonly string[] Names = ["east", "west"];

    /// <summary>Few seeds of <c>mixed</c> have a cluster, so a mutation of its wipes needs this one.</summary>
    public static Scenario Wipes { get; } = new MixedScenario("mixed wipes", [Feature.Wipe, Feature.Restore, Feature.Undelete, Feature.Split]);

    /// <summary>The same for a node that comes back from a snapshot.</summary>
    public static Scenario Snapshots { get; } = new MixedScenario("mixed snapshots", [Feature.PutBack], hasCluster: true);

    /// <summary>The same for a queue that fails over, and comes back with its topic.</summary>
    public static Scenario Failovers { get; } = new MixedScenario(
        "mixed failovers", [Feature.Queues, Feature.Transactions, Feature.Mirror, Feature.Promote, Feature.FailBack, Feature.Undelete]);

    /// <summary>Tests and mutations name seeds of this one. Workers would change the course of those runs.</summary>
    public static Scenario WithoutQueues { get; } = new MixedScenario("mixed without queues") { MayHaveQueues = false };

    public bool MayHaveQueues { get; private init; } = only is null;

    public override string Name => name;

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        HashSet<Feature> features = only?.ToHashSet() ?? Choose(run.Random);
        // This choice has its own generator, so that a seed has the same other features in the scenario without queues.
        features.UnionWith(MayHaveQueues && new SimRandom(~run.Kernel.Seed).Chance(0.5) ? [Feature.Queues] : []);
        int count = features.Overlaps([Feature.Mirror, Feature.Counter]) ? 2 : 1, special = run.Random.Next(count);
        using SimRegions regions = await SimRegions.StartAsync(run, [], hasCheckpoints: true);
        foreach ((int index, string region) in Names.Take(count).Index())
        {
            Durability durability = index != special ? run.Random.Chance(0.1) ? Durability.Object : Durability.Local
                : features.Contains(Feature.Grow) ? Durability.Local
                : hasCluster || features.Overlaps([Feature.Wipe, Feature.Replace]) ? Durability.Quorum
                : run.Random.Next(100) switch { < 84 => Durability.Local, < 96 => Durability.Object, _ => Durability.Quorum };
            regions.Regions.Add(new SimRegion(regions, region, await run.World.AddRegionAsync(region), durability)
            {
                HasQueues = features.Contains(Feature.Queues),
            });
        }
        using Stage stage = new(run, regions, features);
        stage.Story.Note(
            $"has {string.Join(" and ", regions.Regions.Select(r => $"{r.Name} ({r.Durability})"))}, and plans {string.Join(' ', features.Order())}");
        stage.Sites.ForEach(site => site.Start());
        using Operator person = new(stage);
        await person.RunAsync(features);
        run.Leftovers = stage.IsDamaged ? null : run.Leftovers;
        await (run.Leftovers is null ? Task.CompletedTask : person.CloseAsync());
        await run.AuditLeftoversAsync();
    }

    // A Raft cluster costs most, so few runs have one. Those have several of its features.
    private static HashSet<Feature> Choose(SimRandom random)
    {
        (double ofNodes, double ofOthers) = (random.Chance(0.13) ? 0.55 : 0, random.Pick([0.25, 0.4, 0.55]));
        HashSet<Feature> features =
        [
            .. Enum.GetValues<Feature>().Except([Feature.Queues])
                .Where(f => random.Chance(f is Feature.Wipe or Feature.Replace or Feature.Grow ? ofNodes : ofOthers)),
        ];
        if (features.Overlaps([Feature.Promote, Feature.Force]))
        {
            features.UnionWith(random.Chance(0.5) ? [Feature.Mirror, Feature.FailBack] : [Feature.Mirror]);
        }
        return features;
    }
}

using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using static StreamHouse.Simulation.Regions.SimRegions;

namespace StreamHouse.Simulation.Regions;

/// <summary>What happens to an active-active topic after the common writes.</summary>
internal enum ActiveStory
{
    Nothing,
    WrongClocks,
    DeadRegion,
    LostMerges,
    LongCut,
    RestoredRegion,
    OldCopy,
    RemovedRegion,
    CopiedRegion,
}

/// <summary>Two or three regions write the same keys during faults, and must converge on the right values.</summary>
/// <param name="only">The story of every run. By default the seed chooses.</param>
/// <param name="onlyKind">The kind of every run.</param>
internal sealed class ActiveScenario(ActiveStory? only = null, MergeKind? onlyKind = null, string name = "active-active") : Scenario
{
    private const int ShortRetentionSeconds = 4;

    public static IReadOnlyList<Scenario> Incidents { get; } =
    [
        new ActiveScenario(ActiveStory.Nothing, MergeKind.Counter, "counters"), new ActiveScenario(ActiveStory.WrongClocks, name: "wrong clocks"),
        new ActiveScenario(ActiveStory.DeadRegion, name: "dead region"), new ActiveScenario(ActiveStory.LostMerges, name: "lost merges"),
        new ActiveScenario(ActiveStory.LongCut, name: "long cut"),
        new ActiveScenario(ActiveStory.RestoredRegion, MergeKind.Counter, "restored region"),
        new ActiveScenario(ActiveStory.OldCopy, name: "old copy"), new ActiveScenario(ActiveStory.RemovedRegion, name: "removed region"),
        new ActiveScenario(ActiveStory.CopiedRegion, name: "copied region"),
    ];

    public override string Name => name;

    public override async Task RunAsync(SimRun run)
    {
        ActiveStory story = only ?? run.Random.Next(100) switch
        {
            < 55 => ActiveStory.Nothing,
            < 70 => ActiveStory.WrongClocks,
            < 82 => ActiveStory.DeadRegion,
            < 88 => ActiveStory.LostMerges,
            < 93 => ActiveStory.LongCut,
            < 96 => ActiveStory.RestoredRegion,
            < 97 => ActiveStory.OldCopy,
            _ => ActiveStory.RemovedRegion,
        };
        bool expires = story is ActiveStory.LongCut or ActiveStory.OldCopy or ActiveStory.RemovedRegion;
        MergeKind kind = onlyKind ?? (expires || story == ActiveStory.WrongClocks ? MergeKind.Lww : (MergeKind)run.Random.Between(1, 3));
        int count = story is ActiveStory.DeadRegion or ActiveStory.RemovedRegion ? 3 : story == ActiveStory.LostMerges ? 2 : run.Random.Between(2, 3);
        bool needsFleet = story is ActiveStory.LostMerges or ActiveStory.RestoredRegion or ActiveStory.OldCopy or ActiveStory.CopiedRegion;
        using SimRegions all = await StartAsync(
            run, [.. Enumerable.Range(0, count).Select(i => needsFleet && i == count - 1 ? Durability.Object : Choose(run))], hasCheckpoints: false,
            region => region.World.Clocks = process => process.Clock.Skew =
                TimeSpan.FromMinutes(story == ActiveStory.WrongClocks ? run.Random.Next(9) : 0));
        ActiveRun topic = new(run, all, kind, expires ? ShortRetentionSeconds : 3600);
        foreach (SimRegion region in all.Regions)
        {
            await topic.CreateAsync(region);
        }
        await all.WithFaultsAsync(topic.WriteAsync(all.Regions, run.Random.Between(3, 14)));
        await topic.AuditAsync(all.Regions);
        await (story switch
        {
            ActiveStory.DeadRegion => LoseRegionAsync(all, topic),
            ActiveStory.LostMerges => LoseMergesAsync(all, topic),
            ActiveStory.RestoredRegion => RestoreAsync(all, topic),
            ActiveStory.CopiedRegion => RevertAsync(all, topic),
            _ => expires ? ExpireAsync(all, topic, story) : Task.CompletedTask,
        });
    }

    // The last writes of the third region reach only the first.
    private static async Task LoseRegionAsync(SimRegions all, ActiveRun topic)
    {
        all.Cut(all.Regions[1], all.Regions[2]);
        await all.WaitAsync(1);
        await topic.WriteAsync([all.Regions[2]], 3);
        await topic.AuditAsync([all.Regions[0], all.Regions[2]]);
        all.Regions[2].IsDead = true;
        all.Regions[2].Kill();
        await topic.AuditAsync(all.Regions[..2]);
    }

    private static async Task LoseMergesAsync(SimRegions all, ActiveRun topic)
    {
        SimRegion loser = all.Regions[1];
        loser.World.Bucket.Faults = new() { FailsBefore = 1 };
        await topic.WriteAsync([all.Regions[0]], 2);
        await all.WaitAsync(3);
        loser.Kill();
        loser.World.Bucket.Faults = new();
        await topic.AuditAsync(all.Regions);
    }

    // The restored region takes writes before it has heard of those that it has lost.
    private static async Task RestoreAsync(SimRegions all, ActiveRun topic)
    {
        SimRegion restored = all.Regions[^1];
        Func<Task> restore = await restored.BackUpAsync();
        await topic.WriteAsync(all.Regions, 4);
        await topic.AuditAsync(all.Regions);
        all.Isolate(restored);
        await restore();
        await topic.WriteAsync([restored], 4);
        all.Reconnect();
        await topic.AuditAsync(all.Regions);
    }

    // Nothing in the region shows that it is a copy. It comes back without its links, and then with them but before they store their positions.
    private static async Task RevertAsync(SimRegions all, ActiveRun topic)
    {
        SimRegion copied = all.Regions[^1];
        foreach (bool isCut in (bool[])[true, false])
        {
            Func<Task> restore = await copied.BackUpAsync(isSnapshot: true);
            await topic.WriteAsync(isCut ? all.Regions : [copied], isCut ? 4 : 1);
            await topic.AuditAsync(all.Regions);
            await all.WaitAsync(isCut ? 5 : 0);
            if (isCut)
            {
                all.Isolate(copied);
            }
            await restore();
            await topic.WriteAsync([copied], 6);
            all.Reconnect();
            await topic.AuditAsync(all.Regions);
        }
    }

    // The last region misses a deletion for a long time.
    private static async Task ExpireAsync(SimRegions all, ActiveRun topic, ActiveStory story)
    {
        (SimRegion first, SimRegion last) = (all.Regions[0], all.Regions[^1]);
        await topic.WriteDoomedAsync(first, "value");
        await topic.AuditAsync(all.Regions);
        Func<Task>? restore = story == ActiveStory.OldCopy ? await last.BackUpAsync() : null;
        if (restore is null)
        {
            all.Isolate(last);
            await all.WaitAsync(1);
        }
        await topic.WriteDoomedAsync(first, null);
        if (story == ActiveStory.LongCut)
        {
            await all.WaitAsync(6 * ShortRetentionSeconds);
            all.Reconnect();
            await topic.AuditAsync(all.Regions);
        }
        await (story == ActiveStory.RemovedRegion ? ActiveRun.SetRegionsAsync(all.Regions[..^1]) : Task.CompletedTask);
        await all.UntilAsync(async () => await topic.HasDoomedAsync(first) ? "The tombstone never expires." : null);
        if (story != ActiveStory.LongCut)
        {
            if (story == ActiveStory.RemovedRegion && last.World.Kernel.Random.Chance(0.5))
            {
                // Its links first fail for another reason.
                all.Reconnect();
                await all.WaitAsync(15);
            }
            await (restore?.Invoke() ?? ActiveRun.SetRegionsAsync(all.Regions));
            all.Reconnect();
            await topic.RejoinAsync(last);
        }
        await topic.AuditAsync(all.Regions);
    }
}

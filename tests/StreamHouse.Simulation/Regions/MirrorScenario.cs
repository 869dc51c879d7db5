using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using static StreamHouse.Simulation.Regions.SimRegions;

namespace StreamHouse.Simulation.Regions;

/// <summary>What happens to a mirror.</summary>
internal enum MirrorStory
{
    PlannedFailover,
    ForcedFailover,
    SlowSource,
    RestoredSource,
    LateMirror,
}

/// <summary>
/// Two regions of any durability, with transactions, compaction, a consumer group and faults. The mirror must equal its source. Then it is promoted,
/// fails back, and returns. Or its source loses records or tombstones, and it must stop.
/// </summary>
/// <param name="only">The story of every run. By default the seed chooses.</param>
internal sealed class MirrorScenario(MirrorStory? only = null, string name = "mirrors") : Scenario
{
    private const int ShortRetentionSeconds = 6;

    public static IReadOnlyList<Scenario> Incidents { get; } =
    [
        new MirrorScenario(MirrorStory.PlannedFailover, "planned failover"), new MirrorScenario(MirrorStory.ForcedFailover, "forced failover"),
        new MirrorScenario(MirrorStory.SlowSource, "slow source"), new MirrorScenario(MirrorStory.RestoredSource, "restored source"),
        new MirrorScenario(MirrorStory.LateMirror, "late mirror"),
    ];

    public override string Name => name;

    public override bool AuditsLeftovers => only is null;

    public override async Task RunAsync(SimRun run)
    {
        MirrorStory story = only ?? run.Random.Next(100) switch
        {
            < 50 => MirrorStory.PlannedFailover,
            < 82 => MirrorStory.ForcedFailover,
            < 88 => MirrorStory.SlowSource,
            < 93 =>
                MirrorStory.RestoredSource,
            _ => MirrorStory.LateMirror,
        };
        Durability first = story is MirrorStory.SlowSource or MirrorStory.RestoredSource ? Durability.Object : Choose(run);
        using SimRegions all =
            await StartAsync(run, [first, Choose(run)], hasCheckpoints: story is not (MirrorStory.PlannedFailover or MirrorStory.SlowSource));
        MirrorRun mirror = new(run, all);
        await mirror.CreateTopicsAsync(story == MirrorStory.LateMirror ? ShortRetentionSeconds : 3600);
        await mirror.Active.WorkAsync(run.Random.Next(5));
        if (run.Random.Chance(0.3))
        {
            long start = mirror.Active.History.Trimmed = await mirror.Active.AppendAsync(History.Input) + run.Random.Next(2);
            await mirror.Source.CallAsync(b => b.Partitions.DeleteRecordsAsync(History.Input.In(b), start, default));
        }
        await mirror.CreateMirrorsAsync();
        await (story switch
        {
            MirrorStory.RestoredSource => RestoreSourceAsync(all, mirror),
            MirrorStory.LateMirror => MissTombstoneAsync(all, mirror),
            _ => FailOverAsync(run, all, mirror, story),
        });
        await mirror.AuditMirrorAsync();
        await run.AuditLeftoversAsync();
    }

    private static async Task FailOverAsync(SimRun run, SimRegions all, MirrorRun mirror, MirrorStory story)
    {
        const string Moved = "moved";
        await mirror.Active.Client.CommitAsync(Moved, History.Output, 0);
        await new RegionClient(mirror.Mirror).CommitAsync(Moved, History.Output, 7);
        await all.WithFaultsAsync(mirror.WorkAsync(run.Random.Between(3, 12)));
        await (run.Random.Chance(0.5) ? mirror.AuditMirrorAsync() : Task.CompletedTask);
        History former = mirror.Active.History;
        if (story == MirrorStory.ForcedFailover)
        {
            await all.WithFaultsAsync(mirror.ForceAsync(isCut: run.Random.Chance(0.5)), cutsLinks: false);
        }
        else
        {
            World.Objects.SimBucket bucket = mirror.Source.World.Bucket;
            bucket.Faults = story == MirrorStory.SlowSource ? new() { Latency = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4)) } : new();
            await all.WithFaultsAsync(mirror.PromoteAsync());
            bucket.Faults = new();
        }
        Require(
            await mirror.Active.Client.FetchCommitAsync(Moved, History.Output) == Math.Min(7, mirror.PromotedEnds[History.Output]),
            "A group that had moved has jumped back, or lies beyond the promotion.");
        await mirror.Active.WorkAsync(run.Random.Next(4));
        await all.WithFaultsAsync(mirror.FailBackAsync(former));
        await mirror.WorkAsync(run.Random.Next(4));
        if (run.Random.Chance(0.5))
        {
            former = mirror.Active.History;
            await mirror.AuditMirrorAsync();
            await all.WithFaultsAsync(mirror.PromoteAsync());
            await mirror.FailBackAsync(former);
        }
    }

    // The restored log passes the mirror's end before the link is back. So only its epochs tell.
    private static async Task RestoreSourceAsync(SimRegions all, MirrorRun mirror)
    {
        await mirror.Active.ProcessAsync();
        await mirror.AuditMirrorAsync();
        (Func<Task> restore, History old) = (await mirror.Source.BackUpAsync(), mirror.Active.History.Before(static _ => long.MaxValue));
        await mirror.Active.ProcessAsync();
        await mirror.AuditMirrorAsync();
        all.Isolate(mirror.Source);
        await restore();
        mirror.Active = new Pipeline(mirror.Source, old, mirror.Source.World.Kernel.Random.Fork());
        for (int i = 0; i < 4; i++)
        {
            await mirror.Active.ProcessAsync();
        }
        all.Reconnect();
        foreach (string topic in MirrorRun.Topics)
        {
            await mirror.ResetAsync(topic, MirroringState.Diverged);
        }
    }

    private static async Task MissTombstoneAsync(SimRegions all, MirrorRun mirror)
    {
        await mirror.Active.AppendAsync(History.Output, new Entry("doomed", "value"));
        await mirror.AuditMirrorAsync();
        all.Isolate(mirror.Source);
        await all.WaitAsync(1);
        long tombstone = await mirror.Active.AppendAsync(History.Output, new Entry("doomed", null));
        await mirror.Active.ProcessAsync();
        await all.UntilAsync(
            async () => (await mirror.Active.Client.ReadAsync(History.Output)).Records.ContainsKey(tombstone) ? "The tombstone stays." : null);
        all.Reconnect();
        await mirror.ResetAsync(History.Compacted, MirroringState.Behind);
    }
}

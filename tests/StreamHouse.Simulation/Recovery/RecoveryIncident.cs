using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Recovery;

/// <summary>Situations that random faults seldom reach.</summary>
internal sealed class RecoveryIncident(string name, Func<SimRun, RecoveryRun, Task> play) : Scenario
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new RecoveryIncident("slow checkpoint", ExportSlowlyAsync), new RecoveryIncident("full store", FillStoreAsync),
        new RecoveryIncident("rival backups", BackUpTogetherAsync), new RecoveryIncident("idle checkpoints", RestAsync),
        new RecoveryIncident("failing exports", FailExportsAsync), .. Enum.GetValues<Durability>().Select(durability => new RecoveryScenario(durability)),
    ];

    public override string Name => name;

    public override async Task RunAsync(SimRun run)
    {
        using RecoveryRun site = new(run, run.World, Durability.Local);
        await site.StartAsync();
        await site.Client.WorkAsync(12);
        await play(run, site);
        await site.FinishAsync();
    }

    // Objects of the snapshot are released long before the export ends. Then the writer pauses, while a deleted topic waits for it.
    private static async Task ExportSlowlyAsync(SimRun run, RecoveryRun site)
    {
        site.Site.ExportTime = TimeSpan.FromSeconds(120);
        await site.Client.WorkAsync(110);
        await site.WaitAsync(300);
        site.Site.ExportTime = TimeSpan.FromSeconds(2);
        await site.UndeleteAsync(seconds: 60);
    }

    private static async Task FillStoreAsync(SimRun run, RecoveryRun site)
    {
        await site.WaitAsync(10);
        run.World.Bucket.IsFull = true;
        await DeleteAllAsync(run, site, seconds: 300);
        run.World.Bucket.IsFull = false;
        await run.UntilAsync(() => site.Watch.Usable.Count > 0, "a checkpoint after the store was full");
    }

    private static async Task FailExportsAsync(SimRun run, RecoveryRun site)
    {
        site.Site.ExportsFail = true;
        await site.Client.WorkAsync(3);
        await site.WaitAsync(3300);
        WrittenLog.Demand(site.Watch.Usable.Count > 0, () => "The last checkpoint was dropped within the hour.");
        await DeleteAllAsync(run, site, seconds: 700);
        site.Site.ExportsFail = false;
        await run.UntilAsync(() => site.Watch.Usable.Count > 0, "a checkpoint after the failures");
    }

    private static async Task RestAsync(SimRun run, RecoveryRun site)
    {
        await site.WaitAsync(400);
        CheckpointImage last = site.Watch.Usable.Single();
        await site.WaitAsync(1200);
        WrittenLog.Demand(site.Watch.Usable.Single() == last, () => "An idle server has written a checkpoint.");
        await DeleteAllAsync(run, site, seconds: 300);
    }

    private static async Task DeleteAllAsync(SimRun run, RecoveryRun site, int seconds)
    {
        foreach (WrittenLog log in site.Client.Live)
        {
            await site.Client.DoAsync(b => b.TopicAdmin.DeleteAsync(log.Topic.Id, CancellationToken.None));
        }
        site.Client.Live.Clear();
        await site.WaitAsync(seconds);
        WrittenLog.Demand(
            !run.World.Bucket.Objects.Keys.Any(key => key.EndsWith(".seg", StringComparison.Ordinal)), () => "The objects of deleted topics stay.");
    }

    // Runs overlap on a slow target, which fails and fills up. The last ones are killed. A backup must stay through all of it.
    private static async Task BackUpTogetherAsync(SimRun run, RecoveryRun site)
    {
        SimBackups backups = new(run);
        await backups.RunAsync();
        backups.Bucket.Faults = new ObjectFaults { Latency = (TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2)), FailsAfter = 0.003 };
        List<Task> runs = [];
        for (int i = 0; i < 8; i++)
        {
            backups.Bucket.IsFull = i == 5;
            runs.Add(backups.RunAsync(killAfter: i < 6 ? null : TimeSpan.FromSeconds(run.Random.Next(20))));
            await site.Client.WorkAsync(4);
            WrittenLog.Demand(backups.Watch.Present.Count > 0, () => "No backup is left.");
        }
        foreach (Task backup in runs)
        {
            await backup;
        }
        backups.Bucket.Faults = new ObjectFaults();
        await site.WaitAsync(610);
        await backups.RunAsync();
        WrittenLog.Demand(
            backups.Watch.Present.Count == 1 && !backups.Bucket.Objects.Keys.Any(key => key.Contains("/locks/", StringComparison.Ordinal)),
            () => "Old backups or locks stay.");
    }
}

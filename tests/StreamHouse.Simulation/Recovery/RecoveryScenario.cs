using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Recovery;

/// <summary>
/// Checkpoints beside merging, compaction, retention, transactions and faults. Each one is compared with the model. A topic is branched,
/// restored or undeleted. Then the database is lost and rebuilt, or everything is lost and restored.
/// </summary>
/// <param name="only">The durability of every run. By default the seed chooses.</param>
internal sealed class RecoveryScenario(Durability? only = null) : Scenario
{
    public override string Name => only is null ? "recovery" : $"recovery of {only.ToString()!.ToLowerInvariant()} topics";

    public override async Task RunAsync(SimRun run)
    {
        Durability durability = only ?? run.Random.Next(100) switch { < 70 => Durability.Local, < 97 => Durability.Object, _ => Durability.Quorum };
        using RecoveryRun site = new(run, run.World, durability);
        await site.StartAsync();
        await site.WorkWithFaultsAsync(run.Random.Between(8, 24));
        BranchKind kind = run.Random.Pick(Enum.GetValues<BranchKind>());
        await (kind == BranchKind.Undelete ? site.UndeleteAsync(run.Random.Next(25)) : site.BranchAsync(kind));
        await site.Client.CallAsync(b => b.Recovery!.CreateCheckpointAsync(CancellationToken.None));
        await site.WaitAsync(run.Random.Chance(0.2) ? 120 : 0);

        SimBackups backups = new(run);
        Task backup = run.Random.Chance(0.5) ? backups.RunAsync() : Task.CompletedTask;
        await site.Client.WorkAsync(3);
        await backup;
        await site.WorkWithFaultsAsync(run.Random.Between(1, 5));
        await site.FinishAsync();
        Disaster disaster = new(run, site, await run.World.AddDatabaseAsync());
        await (backups.Watch.Present.Count > 0 ? disaster.RestoreAsync(backups) : disaster.RebuildAsync());
    }
}

using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>
/// The database's files go back by a few records while its servers run. Only the ends of the logs show it. The servers must stop before an offset is
/// acknowledged twice, and only a repair starts them again.
/// </summary>
internal sealed class RollbackUnderServers : Scenario
{
    public override string Name => "rollback under servers";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet fleet = await OwnerFleet.StartAsync(run, run.Random.Between(1, 2));
        OwnedLog log = await fleet.CreateAsync("topic");
        await fleet.WriteAsync(log, 3);
        await fleet.NextMilestoneAsync();
        DatabaseCopy copy = await DatabaseCopy.CreateAsync(fleet.World.Database);
        await fleet.WriteAsync(log, run.Random.Between(1, 5));
        await copy.RestoreAsync(fleet.World.Database, CopyKind.Files);

        // An idle fleet must notice it too.
        await (run.Random.Chance(0.7) ? fleet.TryWriteAsync(log, 3) : Task.CompletedTask);
        await fleet.UntilStoppedAsync(TimeSpan.FromSeconds(10));
        Require(!await fleet.TryStartAsync(OwnerFleet.Options), "A restart has forgotten the rollback.");
        Require(!await fleet.TryStartAsync(OwnerFleet.Options with { DatabaseMoved = true }), "A rollback has passed as a move.");
        Require(
            await fleet.TryStartAsync(OwnerFleet.Options with { AcceptOldMetadata = true }, nodes: 2), $"The repair is refused: {fleet.Refusals}");
        await fleet.AuditAsync(log);
    }
}

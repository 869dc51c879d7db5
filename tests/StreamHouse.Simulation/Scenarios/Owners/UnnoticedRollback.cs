using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>
/// The servers die, and the database's files go back by less than a milestone. Nothing shows that, so new records get the same offsets. The objects
/// of the lost records must stay.
/// </summary>
internal sealed class UnnoticedRollback : Scenario
{
    public override string Name => "unnoticed rollback";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet fleet = await OwnerFleet.StartAsync(run, nodes: 1);
        OwnedLog log = await fleet.CreateAsync("topic");
        await fleet.WriteAsync(log, 2);
        await fleet.NextMilestoneAsync();
        DatabaseCopy copy = await DatabaseCopy.CreateAsync(fleet.World.Database);
        HashSet<string> before = [.. run.World.Bucket.Objects.Keys];
        int lost = run.Random.Between(1, 4);
        await fleet.WriteAsync(log with { Acknowledged = [] }, lost);
        List<string> theirs = [.. run.World.Bucket.Objects.Keys.Where(k => k.EndsWith(".seg", StringComparison.Ordinal) && !before.Contains(k))];
        fleet.Kill();
        await copy.RestoreAsync(fleet.World.Database, CopyKind.Files);

        Require(await fleet.TryStartAsync(OwnerFleet.Options), $"The restart is refused: {fleet.Refusals}");
        await fleet.WriteAsync(log, lost + 1);
        await run.Kernel.DelayAsync(TimeSpan.FromMinutes(10));
        Require(
            theirs.TrueForAll(run.World.Bucket.Objects.ContainsKey), "The collector has deleted the only copy of acknowledged records.");
        await fleet.AuditAsync(log);
    }
}

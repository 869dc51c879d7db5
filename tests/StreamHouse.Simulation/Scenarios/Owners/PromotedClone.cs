using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>
/// A standby is promoted beside its live primary, and a server starts on it. That server must stop, and the fleet must not. A promotion after the
/// primary's death is a failover, which needs no setting.
/// </summary>
internal sealed class PromotedClone : Scenario
{
    public override string Name => "promoted clone";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet live = await OwnerFleet.StartAsync(run, nodes: 2);
        OwnedLog log = await live.CreateAsync("topic");
        await live.WriteAsync(log, 3);
        await live.NextMilestoneAsync();
        OwnerFleet clone = await live.BesideAsync(await DatabaseCopy.CreateAsync(live.World.Database), CopyKind.Promoted);
        await run.Kernel.DelayAsync(run.Random.Duration(TimeSpan.Zero, TimeSpan.FromSeconds(40)));
        TimeSpan interval = TimeSpan.FromSeconds(run.Random.Chance(0.5) ? 1 : 60);
        await clone.TryStartAsync(OwnerFleet.Options with { Lifecycle = OwnerFleet.Options.Lifecycle with { MilestoneInterval = interval } });

        await clone.UntilStoppedAsync(TimeSpan.FromMinutes(4));
        await live.NextMilestoneAsync();
        await live.AuditAsync(log);

        live.Kill();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        OwnerFleet standby = await live.BesideAsync(await DatabaseCopy.CreateAsync(live.World.Database), CopyKind.Promoted);
        Require(await standby.TryStartAsync(OwnerFleet.Options, nodes: 2), $"A failover is refused: {standby.Refusals}");
        await standby.AuditAsync(log);
        await standby.NextMilestoneAsync();
    }
}

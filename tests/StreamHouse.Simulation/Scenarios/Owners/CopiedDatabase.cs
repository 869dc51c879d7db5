using StreamHouse.Broker;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>
/// Servers start on dumps of a live fleet, with each setting, a short milestone interval and a wrong clock. All must be refused. After the fleet has
/// died, two dumps compete for the bucket, and one of them gets it.
/// </summary>
internal sealed class CopiedDatabase : Scenario
{
    public override string Name => "copied database";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet live = await OwnerFleet.StartAsync(run, nodes: 2);
        OwnedLog log = await live.CreateAsync("topic");
        BrokerOptions hasty = OwnerFleet.Options with
        {
            Lifecycle = OwnerFleet.Options.Lifecycle with { MilestoneInterval = TimeSpan.FromSeconds(1) },
        };
        foreach (BrokerOptions options in new[] { hasty, hasty with { DatabaseMoved = true }, hasty with { AcceptOldMetadata = true } })
        {
            await live.WriteAsync(log, 3);
            OwnerFleet copy = await live.BesideAsync(await DatabaseCopy.CreateAsync(live.World.Database), CopyKind.Dump);
            copy.World.Clocks = process => process.Clock.Skew = TimeSpan.FromMinutes(run.Random.Between(-30, 30));
            await run.Kernel.DelayAsync(run.Random.Duration(TimeSpan.Zero, TimeSpan.FromSeconds(60)));
            Require(!await copy.TryStartAsync(options, run.Random.Between(1, 2)), "A copy has started beside the live fleet.");
            await copy.UntilStoppedAsync(TimeSpan.Zero);
            await live.NextMilestoneAsync();
            await live.AuditAsync(log);
        }

        live.Kill();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        DatabaseCopy last = await DatabaseCopy.CreateAsync(live.World.Database);
        OwnerFleet[] rivals = [await live.BesideAsync(last, CopyKind.Dump), await live.BesideAsync(last, CopyKind.Dump)];
        Task<bool>[] starts = Array.ConvertAll(rivals, rival => rival.TryStartAsync(OwnerFleet.Options with { DatabaseMoved = true }, nodes: 2));
        (bool first, bool second) = (await starts[0], await starts[1]);
        Require(first != second, $"Not exactly one of two dumps has taken over. {rivals[0].Refusals} {rivals[1].Refusals}");
        await rivals[first ? 0 : 1].AuditAsync(log);
        Require(!await live.TryStartAsync(OwnerFleet.Options), "The former database has started after a take-over.");
    }
}

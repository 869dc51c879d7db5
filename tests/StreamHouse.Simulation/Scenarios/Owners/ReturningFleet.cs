using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>A fleet cannot write to the bucket, but keeps counting its milestones. Another database takes over. Then the link heals.</summary>
internal sealed class ReturningFleet : Scenario
{
    public override string Name => "returning fleet";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet former = await OwnerFleet.StartAsync(run, nodes: 1);
        OwnedLog log = await former.CreateAsync("topic");
        await former.WriteAsync(log, 3);
        OwnerFleet successor = await former.BesideAsync(await DatabaseCopy.CreateAsync(former.World.Database), CopyKind.Dump);

        run.World.Bucket.Links[former.World.Nodes[0].Process.Name] = BrokenLink.WritesHang;
        await run.Kernel.DelayAsync(TimeSpan.FromMinutes(run.Random.Between(15, 25)));
        Require(
            await successor.TryStartAsync(OwnerFleet.Options with { AcceptOldMetadata = true }), $"The restore is refused: {successor.Refusals}");
        await successor.WriteAsync(log, 3);
        run.World.Bucket.Links.Clear();

        await former.UntilStoppedAsync(TimeSpan.FromMinutes(4));
        await successor.NextMilestoneAsync();
        await successor.AuditAsync(log);
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>
/// A fleet deletes a topic, and is paused while its collector asks for the objects that are due. A dump that still has the topic takes over. The
/// objects become due during the pause.
/// </summary>
internal sealed class PausedCollector : Scenario
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(7);

    public override string Name => "paused collector";

    public override async Task RunAsync(SimRun run)
    {
        OwnerFleet former = await OwnerFleet.StartAsync(run, nodes: 1);
        OwnedLog log = await former.CreateAsync("topic");
        await former.WriteAsync(log, 3);
        SimDatabase database = former.World.Database;
        OwnerFleet successor = await former.BesideAsync(await DatabaseCopy.CreateAsync(database), CopyKind.Dump);
        await former.TryCallAsync(async broker =>
        {
            await broker.TopicAdmin.DeleteAsync(log.Partition.Topic, CancellationToken.None);
            return broker;
        });
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(30));

        SimProcess process = former.World.Nodes[0].Process;
        database.Calling = (_, call) =>
        {
            if (call == nameof(IManifestStore.ListPendingDeletesAsync))
            {
                (database.Calling, database.Faults) = (null, new MetadataFaults { PausedUntil = run.Kernel.Now + Pause });
                process.Pause();
            }
        };
        await run.UntilAsync(() => process.Paused, "a pass of the collector");
        Require(
            await successor.TryStartAsync(OwnerFleet.Options with { AcceptOldMetadata = true }), $"The restore is refused: {successor.Refusals}");

        // The database's response takes a quarter as long as the request did.
        await run.Kernel.DelayAsync(database.Faults.PausedUntil - run.Kernel.Now + (Pause / 4) + TimeSpan.FromSeconds(1));
        process.Resume();

        await former.UntilStoppedAsync(TimeSpan.FromSeconds(10));
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        await successor.AuditAsync(log);
    }
}

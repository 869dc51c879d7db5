using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Storage.Restoring;

/// <summary>Fills an empty database from the bucket alone.</summary>
public sealed class ClusterRebuild(RestoreTarget target, RecoveryContext context)
{
    /// <summary>Runs the rebuild. If it finds losses that are not accepted, it changes nothing, and its report is not installed.</summary>
    /// <param name="cluster">Chooses among the clusters of a shared bucket.</param>
    public async Task<RestoreReport> RunAsync(Guid? cluster, CancellationToken ct)
    {
        target.RequireEmpty();
        Guid clusterId = await BucketReplay.FindClusterAsync(target.Objects, cluster, ct);
        await ClusterMarker.VerifyAsync(target.Objects, clusterId, manifestHasObjects: true, allowOtherClusters: true, ct);
        BucketClaim? claim = context.IsDryRun ? null : await AwaitSilenceAsync(clusterId, ct);
        return await new BucketReplay(target.Objects, clusterId, target.NodeLog, target.IsFleet, context) { MayBeLive = claim is null }.UseAsync(
            async (tables, report) =>
            {
                if (claim is null || (report.Losses.Count > 0 && !context.AcceptsLoss))
                {
                    return report;
                }
                Invariant.Check(!context.IsDryRun, "A dry run claims no bucket.");
                await claim.ClaimAsync(tables.Store, known: 0, ct);
                string note =
                    $"from the checkpoint of {CheckpointName.Format(report.Checkpoint.TakenAt)}, with {report.Losses.Count} losses, by {target.Operator}";
                tables.Write(session =>
                {
                    // A retention may have been raised after the checkpoint.
                    RestoredTables.PauseCleanup(session);
                    RestoredTables.Finish(session, isRebuild: true, note);
                });
                target.Install(tables.Session, ct);
                return report with { IsInstalled = true };
            },
            ct);
    }

    // A wrong key or time must not take minutes to show.
    private async Task<BucketClaim> AwaitSilenceAsync(Guid clusterId, CancellationToken ct)
    {
        var files = CheckpointFiles.Of(target.Objects, clusterId);
        List<CheckpointName> all = await files.ListAsync(ct);
        CheckpointName name = CheckpointName.Choose(all, context.At);
        CheckpointIndex index = await name.UseAsync(all, () => files.ReadIndexAsync(name, ct));
        CheckpointDatabase.RequireReadable(index.Contents, context.Key);
        context.RequireUsers(index.Contents);
        target.Open();
        return await BucketClaim.AwaitSilenceAsync(
            clusterId, target.Objects, context.Clock, context.Random,
            wait => context.Announce($"Waiting up to {wait.TotalSeconds:0} s, to be sure that no server uses {target.Objects.Location}."), ct);
    }
}

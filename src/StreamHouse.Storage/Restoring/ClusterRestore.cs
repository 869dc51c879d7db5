using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Restoring;

/// <summary>Fills empty stores from a backup. A second run continues an interrupted one.</summary>
public sealed class ClusterRestore(Vault vault, RestoreTarget target, RecoveryContext context)
{
    /// <summary>Runs the restore. All refusals come before the first write.</summary>
    public async Task<RestoreReport> RunAsync(CancellationToken ct)
    {
        target.RequireEmpty();
        if (context.At is null)
        {
            RequireOneHistory(await vault.ListAsync(ct));
        }
        return await vault.UseAsync(context, backup => RestoreAsync(backup, ct), ct);
    }

    /// <summary>Prepares the tables of a backup, and describes them.</summary>
    internal static RestoreReport Prepare(LoadedBackup backup, bool isFleet)
    {
        backup.Tables.Write(session =>
        {
            RestoredTables.Prepare(session, backup.Index, isFleet);
            RestoredTables.CutToBackup(session);
            session.Execute("UPDATE recovery SET backup_at = @at", ("@at", backup.Name.TakenAt.ToUnixTimeMilliseconds()));
        });
        Invariant.Check(
            CheckpointDatabase.ListTopics(backup.Tables.Session).TrueForAll(topic => topic.Config.IsCleanupPaused),
            "No restored topic expires records before the operator allows it.");
        return RestoreReport.Of(backup.Name, backup.Index, backup.Tables.Session) with { Objects = backup.Objects.Total };
    }

    // A restored spare server may have backed up beside its original. Then the newest backup can have the oldest records.
    private static void RequireOneHistory(List<CheckpointName> all)
    {
        if (all is [.., var newest]
            && all.SkipWhile(name => !name.SharesEraWith(newest)).LastOrDefault(name => !name.SharesEraWith(newest)) is { } other)
        {
            throw Vault.Refuse(
                "Two clusters have backed up to this place in turns, such as an original and a restored spare server. Their last backups are from "
                + $"{CheckpointName.Format(other.TakenAt)} and {CheckpointName.Format(newest.TakenAt)}. Choose one with --at.");
        }
    }

    private async Task<RestoreReport> RestoreAsync(LoadedBackup backup, CancellationToken ct)
    {
        string claimKey = $"{vault.ClusterId:D}/restoring.json";
        await RequireFreeAsync(claimKey, ct);
        RestoreReport report = Prepare(backup, target.IsFleet);
        if (report.Users == 0)
        {
            context.RequireUsers(backup.Index.Contents);
        }
        if (context.IsDryRun)
        {
            return report with { Losses = backup.Objects.ListLosses(backup.Tables) };
        }
        Invariant.Check(backup.Index.ClusterId == vault.ClusterId, "A restore only writes the backup of its own cluster.");
        target.Open();
        IObjectStore objects = target.Objects;
        await ClusterMarker.VerifyOrCreateAsync(objects, vault.ClusterId, manifestHasObjects: false, allowOtherClusters: false, context.Clock.GetUtcNow(), ct);
        await objects.EnsureAsync(claimKey, """{"version":1}"""u8.ToArray(), context.Clock, ct);
        BucketClaim claim = await BucketClaim.AwaitSilenceAsync(vault.ClusterId, objects, context.Clock, context.Random, static _ => { }, ct);
        await DeleteLeftoversAsync(backup, ct);
        await new ObjectTransfer(backup.Objects, vault.ClusterId, vault.Store, context).CopyAsync(objects, ct);
        await backup.Objects.RequireAllAsync(objects, vault.ClusterId, ct);
        report = report with { Losses = backup.Objects.ListLosses(backup.Tables) };
        await claim.ClaimAsync(backup.Tables.Store, backup.HighestNumber, ct);
        Invariant.Check(
            ClusterSql.ReadMilestone(backup.Tables.Session) > backup.HighestNumber,
            "A restored cluster begins an era after those of all its backups.");
        string losses = report.Losses.Count > 0 ? $"with {report.Losses.Count} losses, " : "";
        string note = $"from the backup of {CheckpointName.Format(backup.Name.TakenAt)} in {vault.Store.Location}, {losses}by {target.Operator}";
        backup.Tables.Write(session =>
        {
            RestoredTables.ReplaceGroups(session);
            RestoredTables.Finish(session, isRebuild: false, note);
        });
        target.Install(backup.Tables.Session, ct);
        await objects.DeleteAsync(claimKey, CancellationToken.None);
        return report with { IsInstalled = true };
    }

    // A store is free if it has nothing but the marker, or if only restores have written to it. Each server stores a milestone inside an era.
    private async Task RequireFreeAsync(string claimKey, CancellationToken ct)
    {
        IObjectStore objects = target.Objects;
        bool isFree = (await Vault.ListClustersAsync(objects, ct)).TrueForAll(id => id == vault.ClusterId)
            && (await objects.ListAsync(claimKey, null, 1, ct) is [_]
                ? (await objects.ListAsync(SegmentKeys.MilestonePrefix(vault.ClusterId), null, 1000, ct))
                    .All(o => SegmentKeys.TryParseMilestone(o.Key, out long number) && number % OwnerState.EraLength == 0)
                : (await objects.ListAsync($"{vault.ClusterId:D}/", null, 2, ct)).All(o => o.Key == SegmentKeys.Marker(vault.ClusterId)));
        if (!isFree)
        {
            throw Vault.Refuse(
                $"{objects.Location} is in use, and a restore needs an empty store. If only the database is lost, 'streamctl cluster rebuild' loses less.");
        }
        if (await target.NodeLog.ListAsync(ct) is [_, ..])
        {
            throw Vault.Refuse("The data folder has the node log of a former server. Choose an empty folder.");
        }
    }

    // An earlier run may have begun with a later backup. The collector would take its objects for proof that the metadata is old.
    private async Task DeleteLeftoversAsync(LoadedBackup backup, CancellationToken ct)
    {
        await foreach (StoredObject stored in target.Objects.ListAllAsync(SegmentKeys.DataPrefix(vault.ClusterId), ct))
        {
            if (SegmentKeys.IsSegment(vault.ClusterId, stored.Key) && !backup.Objects.Contains(stored.Key))
            {
                await target.Objects.DeleteAsync(stored.Key, ct);
            }
        }
    }
}

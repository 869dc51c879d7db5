using System.Text;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// Detects metadata that was restored from an older copy. A milestone is a growing number in the metadata, and an object is named after each one.
/// Restored metadata has a smaller number than the newest object. The start then fails, before an offset can be acknowledged twice.
/// The metadata is raised first, so that no object is ever ahead of the newest metadata.
/// </summary>
internal sealed class Milestones(Guid clusterId, IClusterStore metadata, IObjectStore objects, ILogger<Milestones> logger)
{
    private const int Kept = 5;

    /// <summary>When the newest milestone was stored before this start. Null if there was none.</summary>
    public DateTimeOffset? LastSeen { get; private set; }

    /// <summary>Compares the metadata with the objects, then sets the next milestone.</summary>
    /// <param name="repairOld">
    /// Repairs old metadata. Then every epoch and id is raised above those that the lost metadata may have given out. Null refuses old metadata.
    /// </param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/>: the metadata is old.</exception>
    public async Task StartAsync(Func<Task>? repairOld, CancellationToken ct)
    {
        if (await FindLaterAsync(ct) is { } later)
        {
            if (repairOld is null)
            {
                throw new BrokerException(
                    BrokerErrorCode.DataDamaged,
                    $"This metadata is an older copy: '{later.Key}' in {objects.Location} was made by newer metadata than this. With the copy, "
                    + "records acknowledged since would be lost and their offsets reused. Nothing was changed. Restore the newest metadata. If that is "
                    + "lost, set Broker:AcceptOldMetadata for one start to continue without those records.");
            }
            Log.OldMetadataAccepted(logger, later.Key, objects.Location);
            await repairOld();
            await metadata.AdvancePastAsync(later.Number, ct);
        }
        try
        {
            await RaiseAsync(ct);
        }
        catch (ObjectStoreException e)
        {
            // The store can be read, so the server can serve. The next milestone follows soon.
            Log.MilestoneFailed(logger, e.Message);
        }
    }

    /// <summary>Sets the next milestone.</summary>
    public async Task RaiseAsync(CancellationToken ct)
    {
        long number = await metadata.RaiseMilestoneAsync(ct);
        await PutAsync(SegmentKeys.Milestone(clusterId, number), $$"""{"version":1,"milestone":{{number}}}""", ct);
        if (number > Kept)
        {
            await DeleteAsync(SegmentKeys.Milestone(clusterId, number - Kept), ct);
        }
    }

    /// <summary>Stores and deletes a small object. So a process that stores no milestones also learns whether it can write.</summary>
    public async Task ProbeAsync(Guid incarnation, CancellationToken ct)
    {
        string key = SegmentKeys.Probe(clusterId, incarnation);
        await PutAsync(key, "{}", ct);
        await DeleteAsync(key, ct);
    }

    private async Task PutAsync(string key, string json, CancellationToken ct)
    {
        try
        {
            await objects.PutAsync(key, [Encoding.UTF8.GetBytes(json)], ct);
        }
        catch (ObjectExistsException)
        {
            // An earlier attempt stored it, but its response was lost.
        }
    }

    // An old milestone that stays does no harm. The process can write, which is what others conclude from a new one.
    private async Task DeleteAsync(string key, CancellationToken ct)
    {
        try
        {
            await objects.DeleteAsync(key, ct);
        }
        catch (ObjectStoreException e)
        {
            Log.DeleteFailed(logger, key, e.Message);
        }
    }

    private async Task<(string Key, long Number)?> FindLaterAsync(CancellationToken ct)
    {
        long known = await metadata.ReadMilestoneAsync(ct);
        string prefix = SegmentKeys.MilestonePrefix(clusterId);
        IReadOnlyList<StoredObject> newest = await objects.ListAsync(prefix, SegmentKeys.Milestone(clusterId, Math.Max(0, known - 1)), Kept * 20, ct);
        if (newest.Count == 0)
        {
            return null;
        }

        // Read the metadata again: another process of this cluster may have set the milestone in the meantime.
        StoredObject last = newest[^1];
        LastSeen = last.LastModified;
        return SegmentKeys.TryParseMilestone(last.Key, out long number) && number > await metadata.ReadMilestoneAsync(ct) ? (last.Key, number) : null;
    }
}

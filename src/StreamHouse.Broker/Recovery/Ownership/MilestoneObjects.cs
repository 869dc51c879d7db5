using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Recovery.Ownership;

/// <summary>Lists, reads and stores the milestones of one cluster in its object store.</summary>
internal sealed class MilestoneObjects(Guid clusterId, IObjectStore objects, ILogger logger)
{
    private const int PageObjects = 1000;

    /// <summary>Address of the store, for messages.</summary>
    public string Location => objects.Location;

    /// <summary>Whether the objects are in a data folder. Its lock keeps other servers out.</summary>
    public bool IsLocal => objects.IsLocal;

    /// <summary>Finds the milestone with the highest number. Null if the store has none.</summary>
    /// <param name="known">The database's number. The search begins there, because old milestones pile up if they cannot be deleted.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<ListedMilestone?> FindNewestAsync(long known, CancellationToken ct) =>
        await FindLastAsync(known - 1, long.MaxValue, ct) ?? (known > 1 ? await FindLastAsync(0, long.MaxValue, ct) : null);

    /// <summary>Finds the highest milestone between two numbers, which are both excluded. Null if there is none.</summary>
    public async Task<ListedMilestone?> FindLastAsync(long above, long below, CancellationToken ct)
    {
        ListedMilestone? last = null;
        string after = SegmentKeys.Milestone(clusterId, Math.Max(0, above));
        while (true)
        {
            IReadOnlyList<StoredObject> page = await objects.ListAsync(SegmentKeys.MilestonePrefix(clusterId), after, PageObjects, ct);
            foreach (StoredObject stored in page)
            {
                if (SegmentKeys.TryParseMilestone(stored.Key, out long number) && number < below
                    && stored.Key == SegmentKeys.Milestone(clusterId, number))
                {
                    last = new ListedMilestone(number, stored.Key, stored.LastModified);
                }
            }
            if (page.Count < PageObjects)
            {
                return last;
            }
            after = page[^1].Key;
        }
    }

    /// <summary>Reads a milestone. One that has been deleted in the meantime counts as a milestone of a running fleet.</summary>
    public async Task<Milestone> ReadAsync(long number, CancellationToken ct)
    {
        byte[] content = new byte[Milestone.BytesMax];
        try
        {
            return Milestone.Parse(number, content.AsMemory(0, await objects.ReadAsync(KeyOf(number), 0, content, ct)));
        }
        catch (ObjectNotFoundException)
        {
            return Milestone.Parse(number, default);
        }
    }

    /// <summary>Stores a milestone.</summary>
    /// <returns>False if another process has stored one with this number.</returns>
    public async Task<bool> TryStoreAsync(Milestone milestone, CancellationToken ct)
    {
        try
        {
            await objects.PutAsync(KeyOf(milestone.Number), [milestone.Encode()], ct);
            return true;
        }
        catch (ObjectExistsException)
        {
            // The store may have repeated a request whose response was lost.
            return (await ReadAsync(milestone.Number, ct)).Writer == milestone.Writer;
        }
    }

    /// <summary>Deletes an old milestone. A failure does no harm.</summary>
    public Task DeleteAsync(long number, CancellationToken ct) => TryDeleteAsync(KeyOf(number), ct);

    /// <summary>Stores and deletes a small object, to learn whether this process can write.</summary>
    public async Task ProbeAsync(Guid process, CancellationToken ct) => await TryDeleteAsync(await StoreProbeAsync(process, ct), ct);

    /// <summary>Returns a time that the store's clock has reached. Only an object reveals it, so this stores and deletes a probe.</summary>
    public async Task<DateTimeOffset?> ReadClockAsync(Guid process, CancellationToken ct)
    {
        string key = await StoreProbeAsync(process, ct);
        IReadOnlyList<StoredObject> listed = await objects.ListAsync(key, null, 1, ct);
        await TryDeleteAsync(key, ct);
        return listed is [StoredObject probe] && probe.LastModified != DateTimeOffset.MaxValue ? probe.LastModified : null;
    }

    /// <summary>Lists up to a page each of the milestones up to a number, and of the probes from before a time.</summary>
    public async Task<List<string>> ListStraysAsync(long numberMax, DateTimeOffset before, CancellationToken ct) =>
    [
        .. (await objects.ListAsync(SegmentKeys.MilestonePrefix(clusterId), null, PageObjects, ct)).Select(static stored => stored.Key)
            .Where(key => SegmentKeys.TryParseMilestone(key, out long number) && number <= numberMax && key == KeyOf(number)),
        .. (await objects.ListAsync(SegmentKeys.ProbePrefix(clusterId), null, PageObjects, ct))
            .Where(probe => probe.LastModified < before).Select(static probe => probe.Key),
    ];

    /// <summary>Only logs a failure. It does not count as a failed write, because the PUT before it succeeded.</summary>
    public async Task TryDeleteAsync(string key, CancellationToken ct)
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

    public string KeyOf(long number) => SegmentKeys.Milestone(clusterId, number);

    private async Task<string> StoreProbeAsync(Guid process, CancellationToken ct)
    {
        string key = SegmentKeys.Probe(clusterId, process);
        try
        {
            await objects.PutAsync(key, ["{}"u8.ToArray()], ct);
        }
        catch (ObjectExistsException)
        {
            // An earlier attempt stored it, but its response was lost.
        }
        return key;
    }
}

/// <summary>A milestone as a listing shows it.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Key">Its object's key.</param>
/// <param name="StoredAt">When it was stored, by the store's clock.</param>
internal sealed record ListedMilestone(long Number, string Key, DateTimeOffset StoredAt);

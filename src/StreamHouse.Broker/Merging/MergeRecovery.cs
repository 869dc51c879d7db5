using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Merging;

/// <summary>
/// Repairs metadata that was restored from an older copy. The copy refers to small objects that were merged and deleted since. Their records are in
/// merged objects that the copy does not know.
/// </summary>
internal static class MergeRecovery
{
    private const int PageObjects = 1000;

    /// <summary>Finds the merged objects that replace rows of the manifest, and adds them. It is safe to repeat.</summary>
    public static async Task RunAsync(Guid clusterId, BrokerPorts ports, CancellationToken ct)
    {
        ILogger logger = ports.Loggers.CreateLogger<Merger>();
        int adopted = 0;

        // Newest first: a later merge has replaced an earlier one, or has repeated one that failed.
        foreach ((Guid id, StoredObject stored) in (await ListUnknownAsync(clusterId, ports, ct)).OrderByDescending(o => o.Stored.LastModified))
        {
            try
            {
                SegmentTable table = await SegmentInspector.ReadTableAsync(ports.Objects, stored, ct);
                adopted += await ports.Metadata.AdoptMergedAsync(
                    new PendingObject(id, stored.Key, stored.Bytes), [.. table.Slices.Select(s => s.ToCommit())], ct);
            }
            catch (Exception e) when (e is SegmentFormatException or ObjectNotFoundException)
            {
                Log.NotAdopted(logger, stored.Key, e.Message);
            }
        }
        if (adopted > 0)
        {
            Log.Adopted(logger, adopted);
        }
    }

    private static async Task<List<(Guid Id, StoredObject Stored)>> ListUnknownAsync(Guid clusterId, BrokerPorts ports, CancellationToken ct)
    {
        List<(Guid, StoredObject)> unknown = [];
        string? after = null;
        while (await ports.Objects.ListAsync(SegmentKeys.MergedPrefix(clusterId), after, PageObjects, ct) is [.., var last] page)
        {
            Dictionary<Guid, StoredObject> segments = [];
            foreach (StoredObject stored in page)
            {
                if (SegmentKeys.TryParseObjectId(stored.Key, out Guid id))
                {
                    segments[id] = stored;
                }
            }
            IReadOnlySet<Guid> known = await ports.Metadata.FilterKnownAsync(segments.Keys, ct);
            unknown.AddRange(segments.Where(s => !known.Contains(s.Key)).Select(s => (s.Key, s.Value)));
            after = last.Key;
        }
        return unknown;
    }
}

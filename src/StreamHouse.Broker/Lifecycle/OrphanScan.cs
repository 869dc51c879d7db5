using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Searches a cluster's objects for unreferenced ones. Changes nothing.</summary>
internal sealed class OrphanScan(
    string prefix, string pauseKey, IManifestStore manifest, IObjectStore objects, LifecycleOptions options, TimeProvider clock, IRandomSource random)
{
    private const int PageObjects = 1000;

    public async Task<OrphanScanResult> FindAsync(CancellationToken ct)
    {
        long total = 0;
        long unreferenced = 0;
        List<Orphan> candidates = [];
        bool isPaused = false;
        string? after = null;
        while (true)
        {
            IReadOnlyList<StoredObject> page = await objects.ListAsync(prefix, after, PageObjects, ct);
            List<Orphan> old = OldSegments(page);
            IReadOnlySet<Guid> known = await manifest.FilterKnownAsync([.. old.Select(o => o.ObjectId)], ct);
            foreach (Orphan orphan in old.Where(o => !known.Contains(o.ObjectId)))
            {
                unreferenced++;
                if (candidates.Count < options.OrphansPerScanMax)
                {
                    candidates.Add(orphan);
                }
                else if (random.NextDouble() * unreferenced is var place && place < candidates.Count)
                {
                    // Reservoir sampling: every orphan is equally likely to be examined. Otherwise orphans that are kept would hide the others
                    // forever.
                    candidates[(int)place] = orphan;
                }
            }
            total += page.Count;
            isPaused |= page.Any(o => o.Key == pauseKey);
            if (page.Count == 0)
            {
                return new OrphanScanResult(total, unreferenced, candidates, isPaused);
            }
            after = page[^1].Key;
        }
    }

    private List<Orphan> OldSegments(IReadOnlyList<StoredObject> page)
    {
        DateTimeOffset newest = clock.GetUtcNow() - options.OrphanAge;
        List<Orphan> old = [];
        foreach (StoredObject stored in page)
        {
            if (stored.LastModified < newest
                && stored.Key.StartsWith(prefix, StringComparison.Ordinal)
                && SegmentKeys.TryParseObjectId(stored.Key, out Guid id))
            {
                old.Add(new Orphan(id, stored));
            }
        }
        return old;
    }
}

/// <summary>An unreferenced object.</summary>
internal readonly record struct Orphan(Guid ObjectId, StoredObject Stored);

/// <summary>What a search found.</summary>
/// <param name="Total">Number of listed objects.</param>
/// <param name="Unreferenced">Number of unreferenced objects above the minimum age.</param>
/// <param name="Candidates">The unreferenced objects to examine, at most <see cref="LifecycleOptions.OrphansPerScanMax"/>.</param>
/// <param name="IsPaused">Whether the store has the object that pauses collection.</param>
internal sealed record OrphanScanResult(long Total, long Unreferenced, IReadOnlyList<Orphan> Candidates, bool IsPaused);

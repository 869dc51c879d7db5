using System.Globalization;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Decides which of the unreferenced objects of a search may be collected. Logs why it keeps the others.</summary>
internal sealed class OrphanSorter(IManifestStore manifest, IObjectStore objects, LifecycleOptions options, TimeProvider clock, ILogger logger)
{
    private const int LoggedSlicesMax = 20;

    private readonly TrustedClock _clock = TrustedClock.Of(clock);

    // The retained objects of the last search. Each is logged once, although every search meets it again.
    private HashSet<Guid> _logged = [];

    public async Task<OrphanSorting> SortAsync(IReadOnlyList<Orphan> orphans, CancellationToken ct)
    {
        OrphanJudge judge = new(manifest, objects);
        List<Orphan> collectable = [];
        HashSet<Guid> retained = [];
        foreach (Orphan orphan in orphans)
        {
            (OrphanVerdict verdict, IReadOnlyList<SegmentSlice> slices) = await judge.JudgeAsync(orphan, ct);
            switch (verdict)
            {
                case OrphanVerdict.Replaced when IsRetained(orphan.Stored):
                    retained.Add(orphan.ObjectId);
                    if (!_logged.Contains(orphan.ObjectId))
                    {
                        Log.ReplacedKept(
                            logger, orphan.Stored.Key, orphan.Stored.LastModified + options.OrphanRetention, DescribeOffsets(orphan, slices));
                    }
                    break;
                case OrphanVerdict.Replaced or OrphanVerdict.Deleted or OrphanVerdict.Copy:
                    collectable.Add(orphan);
                    break;
                case OrphanVerdict.Uncommitted:
                    Log.UncommittedKept(logger, orphan.Stored.Key);
                    break;
                case OrphanVerdict.Unreadable:
                    Log.UnreadableKept(logger, orphan.Stored.Key);
                    break;
                case OrphanVerdict.Newer:
                    return new OrphanSorting([], 0, orphan.Stored.Key);
                case OrphanVerdict.Gone:
                    break;
            }
        }
        _logged = retained;
        return new OrphanSorting(collectable, retained.Count, Newer: null);
    }

    // A shared object has no offsets, only the committed end that its API server saw.
    private static string DescribeOffsets(Orphan orphan, IReadOnlyList<SegmentSlice> slices)
    {
        bool isShared = SegmentKeys.IsShared(orphan.Stored.Key);
        string named = string.Join(", ", slices.Take(LoggedSlicesMax).Select(s => isShared
            ? string.Create(CultureInfo.InvariantCulture, $"{s.TopicName}/{s.Partition.Partition} from {s.LogStartOffset} or later")
            : string.Create(CultureInfo.InvariantCulture, $"{s.TopicName}/{s.Partition.Partition} {s.BaseOffset} to {s.EndOffset - 1}")));
        return slices.Count <= LoggedSlicesMax ? named
            : string.Create(CultureInfo.InvariantCulture, $"{named}, and those of {slices.Count - LoggedSlicesMax} more partitions");
    }

    private bool IsRetained(StoredObject stored) =>
        options.OrphanRetention > TimeSpan.Zero && !(_clock.ReadForExpiry() - stored.LastModified >= options.OrphanRetention);
}

/// <summary>The result of <see cref="OrphanSorter"/>.</summary>
/// <param name="Collectable">The objects that may be tombstoned.</param>
/// <param name="Retained">Number of objects that are kept for <see cref="LifecycleOptions.OrphanRetention"/>.</param>
/// <param name="Newer">The key of an object that only newer metadata can have referred to. If it is set, nothing may be deleted.</param>
internal sealed record OrphanSorting(IReadOnlyList<Orphan> Collectable, int Retained, string? Newer);

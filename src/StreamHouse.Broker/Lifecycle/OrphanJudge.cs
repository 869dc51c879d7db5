using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// Finds out from an object's own table why the metadata does not refer to it: another object replaced it, it was never committed, or the metadata
/// is older than the object. Use one instance per search. See docs/internals/decisions/0003.
/// </summary>
internal sealed class OrphanJudge(IManifestStore manifest, IObjectStore objects)
{
    // A killed process leaves at most this many uncommitted uploads behind. If there are more, one was committed.
    private const int UncommittedUploadsMax = UploadOptions.InFlightLimit;

    private readonly Dictionary<(TopicPartition Partition, long Epoch), HashSet<long>> _uncommitted = [];

    /// <summary>Judges one unreferenced object.</summary>
    /// <returns>The verdict, and the object's slices if its table can be read.</returns>
    public async Task<(OrphanVerdict Verdict, IReadOnlyList<SegmentSlice> Slices)> JudgeAsync(Orphan orphan, CancellationToken ct)
    {
        SegmentTable table;
        try
        {
            table = await SegmentInspector.ReadTableAsync(objects, orphan.Stored, ct);
        }
        catch (ObjectNotFoundException)
        {
            return (OrphanVerdict.Gone, []);
        }
        catch (SegmentFormatException)
        {
            return (OrphanVerdict.Unreadable, []);
        }
        if (table.ObjectId != orphan.ObjectId)
        {
            return (OrphanVerdict.Unreadable, []);
        }

        // Read the metadata after the object, so that a commit in the meantime counts.
        IReadOnlyList<PartitionKnowledge> known = await manifest.ReadKnowledgeAsync([.. table.Slices.Select(s => s.Partition)], ct);
        OrphanVerdict worst = OrphanVerdict.Deleted;
        for (int i = 0; i < known.Count; i++)
        {
            OrphanVerdict verdict = Judge(table.Slices[i], known[i], SegmentKeys.IsShared(orphan.Stored.Key));
            worst = verdict > worst ? verdict : worst;
        }
        return (worst == OrphanVerdict.Replaced && await IsCopyAsync(orphan, table, known, ct) ? OrphanVerdict.Copy : worst, table.Slices);
    }

    // After a crash, the node log or the replicas upload the same batches again.
    private async Task<bool> IsCopyAsync(Orphan orphan, SegmentTable table, IReadOnlyList<PartitionKnowledge> known, CancellationToken ct)
    {
        bool isCopy = !SegmentKeys.IsShared(orphan.Stored.Key);
        SliceComparer comparer = new(manifest, objects);
        for (int i = 0; isCopy && i < known.Count; i++)
        {
            isCopy = Judge(table.Slices[i], known[i], isShared: false) == OrphanVerdict.Deleted
                || await comparer.IsCommittedAsync(orphan.Stored.Key, table.Slices[i], known[i].LogStartOffset, ct);
        }
        return isCopy;
    }

    private OrphanVerdict Judge(SegmentSlice slice, PartitionKnowledge known, bool isShared) => known.Presence switch
    {
        PartitionPresence.Unknown => OrphanVerdict.Newer,
        PartitionPresence.Deleted => OrphanVerdict.Deleted,
        _ when slice.Epoch > known.Epoch => OrphanVerdict.Newer,

        // A shared object has no offsets. Its LogStartOffset is the committed end that the API server last saw.
        _ when isShared => slice.LogStartOffset > known.EndOffset ? OrphanVerdict.Newer : OrphanVerdict.Replaced,
        _ when slice.EndOffset <= known.LogStartOffset => OrphanVerdict.Deleted,
        _ when slice.EndOffset <= known.EndOffset => OrphanVerdict.Replaced,
        _ => CountUncommitted(slice) > UncommittedUploadsMax ? OrphanVerdict.Newer : OrphanVerdict.Uncommitted,
    };

    // All attempts at one upload have the same base offset, so count distinct offsets.
    private int CountUncommitted(SegmentSlice slice)
    {
        if (!_uncommitted.TryGetValue((slice.Partition, slice.Epoch), out HashSet<long>? offsets))
        {
            _uncommitted.Add((slice.Partition, slice.Epoch), offsets = []);
        }
        offsets.Add(slice.BaseOffset);
        return offsets.Count;
    }
}

/// <summary>Why an object is unreferenced, from harmless to worst.</summary>
internal enum OrphanVerdict
{
    /// <summary>The object has been deleted in the meantime.</summary>
    Gone,

    /// <summary>All its offsets are deleted, with their topics or below their log starts. It may be deleted.</summary>
    Deleted,

    /// <summary>Committed objects have the same bytes as each slice that is not deleted. It may be deleted.</summary>
    Copy,

    /// <summary>
    /// Every offset in it was committed with another object. A fenced leader's upload looks like this, and so do records that a rollback of the
    /// metadata has lost. It is kept for <see cref="LifecycleOptions.OrphanRetention"/>.
    /// </summary>
    Replaced,

    /// <summary>It has offsets above the committed end: an interrupted upload, or the last records of newer metadata. It is kept.</summary>
    Uncommitted,

    /// <summary>Its table cannot be read. It is kept.</summary>
    Unreadable,

    /// <summary>Only newer metadata can have referred to it. All objects are kept.</summary>
    Newer,
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions that replace rows of <c>segments</c> by merged ones. A merge locks no lease row, so no commit waits for it.</summary>
internal static class MergeSql
{
    /// <summary>1 if a new leader would load producer state from the slice <c>s</c> of the lease row <c>l</c>, otherwise 0.</summary>
    public const string HasProducerState =
        "CASE WHEN s.end_offset < l.end_offset AND l.state_slices NOT LIKE '%,' || s.base_offset || ',%' THEN 0 ELSE 1 END";

    private const string OnePartition = "topic_id = @topic AND partition = @partition";

    public static List<SmallSlice> ListSmall(SqlSession session, TopicPartition partition, long fromOffset, long largeBytes, int limit) =>
        session.Query(
            $"""
            SELECT {ManifestSql.Columns}, s.level, {HasProducerState}
              FROM partition_leases l CROSS JOIN segments s JOIN objects o ON o.id = s.object_id
             WHERE l.topic_id = @topic AND l.partition = @partition AND s.topic_id = @topic AND s.partition = @partition AND s.base_offset >= @from
               AND s.end_offset > l.log_start_offset AND s.level < @last AND s.length > 0 AND s.length < @large
             ORDER BY s.base_offset LIMIT @limit
            """,
            static row => new SmallSlice(ManifestSql.Map(row), (MergeLevel)row.Int(16), row.Int(17) == 1),
            ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@from", fromOffset), ("@last", (int)MergeLevel.Last),
            ("@large", largeBytes), ("@limit", limit));

    /// <exception cref="MergeOutdatedException">The transaction must be rolled back.</exception>
    public static bool Commit(SqlSession session, MergeCommit merge)
    {
        // Counting the removed rows is enough to notice a change: pruning leaves fewer rows, and another merge leaves rows of a higher level.
        MergedSlice[] slices = [.. merge.Slices.OrderBy(s => s.Slice.Partition, TopicPartition.KeyOrder)];
        int[] removed = session.ExecuteMany(
            $"DELETE FROM segments WHERE {OnePartition} AND base_offset >= @base AND base_offset < @end AND end_offset <= @end AND level = @level",
            slices, ["@topic", "@partition", "@base", "@end", "@level"],
            (merged, values) =>
            {
                values[0] = merged.Slice.Partition.Topic.Value;
                values[1] = merged.Slice.Partition.Partition;
                values[2] = merged.Slice.BaseOffset;
                values[3] = merged.Slice.EndOffset;
                values[4] = (int)merge.Level - 1;
            });
        if (!removed.SequenceEqual(slices.Select(s => s.Replaced.Count)) || !ObjectSql.TryClaim(session, merge.ObjectId, merge.Key, merge.Bytes))
        {
            throw new MergeOutdatedException();
        }
        ManifestSql.Insert(
            session, merge.ObjectId, merge.Level,
            [.. slices.Select(s => (s.Slice, (long?)s.Replaced.Max(r => r.CommittedAt).ToUnixTimeMilliseconds()))]);
        ObjectSql.ReleaseUnused(session, slices.SelectMany(s => s.Replaced).Select(r => r.ObjectId));
        return true;
    }

    public static int Adopt(SqlSession session, PendingObject merged, IReadOnlyList<SliceCommit> slices)
    {
        session.Dialect.LockLeases(session, slices);
        List<SliceCommit> fitting = [.. slices.Where(s => Fits(session, merged.ObjectId, s))];
        if (fitting.Count == 0 || !ObjectSql.TryClaim(session, merged.ObjectId, merged.Key, merged.Bytes))
        {
            return 0;
        }
        List<Guid> replaced = [];
        foreach (SliceCommit slice in fitting)
        {
            replaced.AddRange(session.Query(
                $"DELETE FROM segments WHERE {OnePartition} AND base_offset >= @base AND base_offset < @end RETURNING object_id",
                row => row.Guid(0), RangeOf(slice)));

            // The slices with producer state may be among the replaced ones. Without a list, the next leader reads back to a complete snapshot.
            // The slice may have been compacted less than the replaced ones, so it counts as dirty.
            session.Execute(
                $"""
                UPDATE partition_leases SET state_slices = NULL, end_offset = CASE WHEN end_offset < @end THEN @end ELSE end_offset END,
                       compacted_offset = CASE WHEN compacted_offset > @base THEN @base ELSE compacted_offset END
                 WHERE {OnePartition} AND end_offset > @base
                """,
                RangeOf(slice));
        }
        ManifestSql.Insert(session, merged.ObjectId, MergeLevel.Last, [.. fitting.Select(s => (s, (long?)null))]);
        CommitSql.InsertEpochs(session, fitting);
        ObjectSql.ReleaseUnused(session, replaced);
        return fitting.Count;
    }

    // A slice fits if it covers whole rows of other objects. A row with a higher epoch was written after an earlier restore, and has other records.
    // A row with fewer records was compacted later.
    private static bool Fits(SqlSession session, Guid objectId, SliceCommit slice) =>
        session.Query(
            $"""
            SELECT base_offset, end_offset, epoch, object_id, records FROM segments
             WHERE {OnePartition} AND base_offset < @end AND end_offset > @base
               AND base_offset >= coalesce((SELECT max(base_offset) FROM segments WHERE {OnePartition} AND base_offset <= @base), 0)
            """,
            row => (
                IsCovered: row.Long(0) >= slice.BaseOffset && row.Long(1) <= slice.EndOffset && row.Long(2) <= slice.Epoch && row.Guid(3) != objectId,
                Removed: row.Long(1) - row.Long(0) - row.Long(4)),
            RangeOf(slice)) is { Count: > 0 } rows
        && rows.TrueForAll(r => r.IsCovered) && rows.Sum(r => r.Removed) <= slice.EndOffset - slice.BaseOffset - slice.Records;

    private static (string, object?)[] RangeOf(SliceCommit slice) =>
        [("@topic", slice.Partition.Topic.Value), ("@partition", slice.Partition.Partition), ("@base", slice.BaseOffset), ("@end", slice.EndOffset)];
}

/// <summary>The manifest has changed since a merge read it.</summary>
internal sealed class MergeOutdatedException() : IOException("The manifest has changed since the merge read it.");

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
            Map,
            ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@from", fromOffset), ("@last", (int)MergeLevel.Last),
            ("@large", largeBytes), ("@limit", limit));

    public static List<SmallSlice> ListFrom(SqlSession session, IReadOnlyList<PageStart> starts, int limit) =>
        session.Query(
            // The bounds come first, so that each partition is one range of the key.
            $"""
            WITH pages AS MATERIALIZED (
              SELECT w.t, w.p, w.f, l.end_offset, l.state_slices, l.log_start_offset,
                     (SELECT b.base_offset FROM segments b
                       WHERE b.topic_id = w.t AND b.partition = w.p AND b.base_offset >= w.f AND b.end_offset > l.log_start_offset
                       ORDER BY b.base_offset LIMIT 1 OFFSET @limit) AS high
                FROM {session.Dialect.RowsOf("@rows", ("t", session.Dialect.UuidType), ("p", "integer"), ("f", "bigint"))} AS w
                     CROSS JOIN partition_leases l
               WHERE l.topic_id = w.t AND l.partition = w.p)
            SELECT {ManifestSql.Columns}, s.level, {HasProducerState} FROM pages l CROSS JOIN segments s CROSS JOIN objects o
             WHERE s.topic_id = l.t AND s.partition = l.p AND s.base_offset >= l.f AND s.base_offset < coalesce(l.high, {long.MaxValue})
               AND s.end_offset > l.log_start_offset AND o.id = s.object_id
            """,
            Map, ("@rows", SqlJson.Write(starts.Select(static start => (start.Partition, start.Offset)))), ("@limit", limit));

    /// <exception cref="MergeOutdatedException">The transaction must be rolled back.</exception>
    public static bool Commit(SqlSession session, MergeCommit merge)
    {
        // Counting the removed rows is enough to notice a change: pruning leaves fewer rows, and a move or another merge leaves other objects.
        MergedSlice[] slices = [.. merge.Slices.OrderBy(s => s.Slice.Partition, TopicPartition.KeyOrder)];
        int[] removed = session.ExecuteMany(
            $"""
            DELETE FROM segments WHERE {OnePartition} AND base_offset >= @base AND base_offset < @end AND end_offset <= @end
               AND object_id IN (SELECT i FROM {session.Dialect.RowsOf("@objects", ("i", session.Dialect.UuidType))} AS merged)
            """,
            slices, ["@topic", "@partition", "@base", "@end", "@objects"],
            (merged, values) =>
            {
                values[0] = merged.Slice.Partition.Topic.Value;
                values[1] = merged.Slice.Partition.Partition;
                values[2] = merged.Slice.BaseOffset;
                values[3] = merged.Slice.EndOffset;
                values[4] = SqlJson.Write(merged.Replaced.Select(row => row.ObjectId.ToString("D")));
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

    private static SmallSlice Map(SqlRow row) => new(ManifestSql.Map(row), (MergeLevel)row.Int(16), row.Int(17) == 1);
}

/// <summary>The manifest has changed since a merge read it.</summary>
internal sealed class MergeOutdatedException() : IOException("The manifest has changed since the merge read it.");

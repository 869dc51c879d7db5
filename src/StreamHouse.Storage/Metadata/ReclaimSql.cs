using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions that measure the dead bytes of objects, and move slices between objects.</summary>
internal static class ReclaimSql
{
    // SQLite only uses the keys if CROSS JOIN fixes the order of the tables.
    private const string Slices =
        "segments s CROSS JOIN partition_leases l CROSS JOIN topics t WHERE l.topic_id = s.topic_id AND l.partition = s.partition AND t.id = s.topic_id";

    private const string IsLive =
        """
        t.deleted_at IS NULL AND (s.end_offset > l.log_start_offset OR s.end_offset >= l.end_offset
            OR coalesce(l.state_slices, '') LIKE '%,' || s.base_offset || ',%')
        """;

    private const string ReadableOffsets = "CASE WHEN s.end_offset > l.log_start_offset THEN s.end_offset - l.log_start_offset ELSE 0 END";

    // A slice that the log start has cut counts by its share of records.
    private const string Uses =
        $"""
        SELECT s.object_id, CAST(sum(CASE WHEN {IsLive} THEN 1 ELSE 0 END) AS bigint) AS slices,
               CAST(sum(CASE WHEN NOT ({IsLive}) THEN 0 WHEN s.records > {ReadableOffsets} THEN s.length * ({ReadableOffsets}) / s.records
                        ELSE s.length END) AS bigint) AS needed,
               CAST(sum(CASE WHEN {IsLive} AND s.base_offset < l.log_start_offset THEN l.log_start_offset - s.base_offset ELSE 0 END) AS bigint) AS cut
          FROM {Slices}
        """;

    // An object has a header, a footer and an index, and for each slice an entry of the table and a few producers.
    private const string Unexplained = "o.bytes - u.needed - 128 - o.bytes / 2048 - 512 * u.slices";
    private const string DeadBytes = $"CASE WHEN u.slices = 0 THEN o.bytes WHEN {Unexplained} > 0 THEN {Unexplained} ELSE 0 END";

    public static List<ObjectUse> ListUses(SqlSession session, Guid after, int limit) => session.Query(
        $"""
        SELECT o.id, o.key, o.bytes, {DeadBytes}, u.slices, u.cut,
               CASE WHEN o.shared_until IS NULL THEN abs({session.Dialect.Now} - o.changed_at) ELSE 0 END
          FROM ({Uses} AND s.object_id > @after GROUP BY s.object_id ORDER BY s.object_id LIMIT @limit) u CROSS JOIN objects o
         WHERE o.id = u.object_id ORDER BY u.object_id
        """,
        static row => new ObjectUse(row.Guid(0), row.Text(1), row.Long(2), row.Long(3), row.Long(4), row.Long(5), row.Long(6)),
        ("@after", after), ("@limit", limit));

    // A slice with tombstones keeps its first batches. Otherwise compaction would look for those tombstones again and again.
    public static List<LiveSlice> ListLive(SqlSession session, Guid objectId) => session.Query(
        $"""
        SELECT {ManifestSql.Columns}, t.name, coalesce(t.agent_group, ''),
               CASE WHEN s.tombstones_since IS NOT NULL AND l.log_start_offset BETWEEN s.base_offset AND s.end_offset - 1 THEN s.base_offset
                    ELSE l.log_start_offset END
          FROM objects o CROSS JOIN {Slices} AND o.id = @object AND s.object_id = @object AND {IsLive} ORDER BY s.position, s.topic_id
        """,
        static row => new LiveSlice(ManifestSql.Map(row), row.Text(16), row.Text(17), row.Long(18)), ("@object", objectId));

    public static DeadTotals MeasureDead(SqlSession session) => session.Query(
        $"""
        SELECT CAST(coalesce(sum(CASE WHEN u.slices > 0 THEN {DeadBytes} END), 0) AS bigint),
               CAST(coalesce(sum(CASE WHEN u.slices = 0 THEN o.bytes END), 0) AS bigint)
          FROM ({Uses} GROUP BY s.object_id) u CROSS JOIN objects o WHERE o.id = u.object_id
        """,
        static row => new DeadTotals(row.Long(0), row.Long(1)))[0];

    public static long MeasureHeld(SqlSession session) =>
        session.Scalar("SELECT CAST(sum(bytes) AS bigint) FROM objects WHERE state = 'pending_delete' AND deleted_at IS NULL") ?? 0;

    // An abandoned branch has no time of deletion. The topic that changed last stays, because checkpoints notice changes by its version.
    public static int ForgetTopics(SqlSession session, TimeSpan age) => session.Execute(
        $"""
        DELETE FROM topics
         WHERE CASE WHEN deleted_at = 0 THEN created_at ELSE deleted_at END < {session.Dialect.Now} - @age
           AND kept_in NOT IN (SELECT number FROM holds) AND changed < (SELECT max(changed) FROM topics)
           AND NOT EXISTS (SELECT 1 FROM partition_leases l WHERE l.topic_id = topics.id)
        """,
        ("@age", (long)age.TotalMilliseconds));

    /// <exception cref="MergeOutdatedException">The transaction must be rolled back.</exception>
    public static bool Commit(SqlSession session, MoveCommit move)
    {
        int[] moved = session.ExecuteMany(
            """
            UPDATE segments SET object_id = @object, position = @position, length = @length, records = @records, producers = NULL,
                   committed_at = coalesce(committed_at, (SELECT changed_at FROM objects WHERE id = @from)),
                   codecs = CASE WHEN length = @length THEN codecs END, uncompressed_length = CASE WHEN length = @length THEN uncompressed_length END
             WHERE topic_id = @topic AND partition = @partition AND base_offset = @base AND object_id = @from
            """,
            [.. move.Slices.OrderBy(s => s.Slice.Partition, TopicPartition.KeyOrder)],
            ["@object", "@position", "@length", "@records", "@from", "@topic", "@partition", "@base"],
            (MovedSlice row, object?[] values) =>
            {
                SliceCommit slice = row.Slice;
                (values[0], values[1], values[2], values[3]) = (move.ObjectId, slice.Position, slice.Length, slice.Records);
                (values[4], values[5], values[6], values[7]) = (row.From, slice.Partition.Topic.Value, slice.Partition.Partition, slice.BaseOffset);
            });
        if (moved.Contains(0) || !ObjectSql.TryClaim(session, move.ObjectId, move.Key, move.Bytes))
        {
            throw new MergeOutdatedException();
        }
        ObjectSql.ReleaseUnused(session, move.Slices.Select(s => s.From));
        return true;
    }
}

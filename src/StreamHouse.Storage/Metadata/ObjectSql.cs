using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>objects</c>: pruning, tombstones and deletions.</summary>
internal static class ObjectSql
{
    /// <summary>
    /// A shared object stays live for this time after its first commit, even without slices. One leader may merge its slices away while another one
    /// has yet to commit. A commit after the tombstone fails, so safety does not depend on this time.
    /// </summary>
    public const long SharedForMs = 60_000;

    private const int UnsharedMax = 20_000;

    /// <summary>The <c>shared_until</c> of an object that was claimed before its commit. A paused server may still send that commit.</summary>
    private const long CommitExpected = long.MaxValue;

    /// <summary>The longest stay of any other deleted object's row. Each upload leaves one, so a fleet would gain tens of millions in a month.</summary>
    private static readonly TimeSpan CommittedStayMax = TimeSpan.FromHours(1);

    // An undelete needs the rows of a deleted topic in a checkpoint. An unfinished branch counts as deleted too, but has a hold.
    private const string MayBePruned = "t.deleted_at IS NOT NULL AND t.kept_in IS NOT NULL AND t.id NOT IN (SELECT id FROM holds)";

    // SQLite only uses the keys if CROSS JOIN fixes the order of the tables. Otherwise it reads the whole table several times, even if there is
    // nothing to remove.
    // UNION ALL stops at the limit. A plain UNION would first read all rows of a deleted topic. NOT IN keeps the two halves disjoint.
    private const string UnneededSegments =
        $"""
        SELECT s.object_id, s.topic_id, s.partition
          FROM partition_leases l CROSS JOIN segments s
         WHERE s.topic_id = l.topic_id AND s.partition = l.partition AND s.base_offset < l.log_start_offset
           AND l.log_start_offset > 0 AND s.end_offset <= l.log_start_offset AND s.end_offset < l.end_offset
           AND (l.state_slices IS NULL OR l.state_slices NOT LIKE '%,' || s.base_offset || ',%')
           AND l.topic_id NOT IN (SELECT id FROM topics WHERE deleted_at IS NOT NULL AND kept_in IS NOT NULL)
        UNION ALL
        SELECT s.object_id, s.topic_id, s.partition
          FROM topics t CROSS JOIN segments s WHERE s.topic_id = t.id AND {MayBePruned}
         LIMIT @limit
        """;

    private const string FinishedTopics =
        $"""
        SELECT t.id FROM topics t WHERE {MayBePruned} AND EXISTS (SELECT 1 FROM partition_leases l WHERE l.topic_id = t.id)
           AND NOT EXISTS (SELECT 1 FROM segments s WHERE s.topic_id = t.id)
        """;

    public static int Prune(SqlSession session, int limit)
    {
        session.Execute(
            $"UPDATE topics SET kept_in = 0 WHERE deleted_at IS NOT NULL AND kept_in IS NULL AND (SELECT mode FROM recovery) <> {(int)CheckpointMode.On}");
        Guid[] removed = PruneSegments(session, limit);
        Guid[] unshared = [.. session.Query(
            "SELECT id FROM objects WHERE shared_until < @now LIMIT @limit", row => row.Guid(0), ("@now", Now(session)), ("@limit", UnsharedMax))];
        ReleaseUnused(session, [.. removed, .. unshared]);
        session.ExecuteMany("UPDATE objects SET shared_until = NULL WHERE id = @id", unshared, ["@id"], BindId);
        PartitionTransactionSql.Prune(session, limit);
        ManifestSql.PruneEpochs(session, limit);
        UsageSql.Prune(session);

        // Record the groups, so that a later start can drop their node-log entries. Leases without a node log have no such entries.
        foreach (Guid topic in session.Query(FinishedTopics, row => row.Guid(0)))
        {
            TopicRowSql.Forget(session, topic);
            session.Execute(
                $"""
                INSERT INTO deleted_groups (group_id, node_log, deleted_at)
                SELECT group_id, node_log, {session.Dialect.Now} FROM partition_leases WHERE topic_id = @id AND node_log IS NOT NULL
                """,
                ("@id", topic));
            session.Execute("DELETE FROM partition_leases WHERE topic_id = @id", ("@id", topic));
        }
        TopicRowSql.ForgetLate(session);
        return removed.Length;
    }

    /// <summary>Adds a live object. Returns false if the collector has claimed it.</summary>
    public static bool TryClaim(SqlSession session, Guid id, string key, long bytes, long? stampMs = null)
    {
        session.Execute(
            $"""
            INSERT INTO objects (id, key, bytes, state, changed_at) VALUES (@object, @key, @bytes, 'live', {session.Dialect.NowOrStamp})
            ON CONFLICT (id) DO NOTHING
            """,
            ("@object", id), ("@key", key), ("@bytes", bytes), ("@stamp", stampMs ?? 0));
        return session.Scalar("SELECT 1 FROM objects WHERE id = @object AND state = 'live'", ("@object", id)) is not null;
    }

    /// <summary>Adds a shared object if it is new. Returns false if the collector has claimed it, or if the id is another object's.</summary>
    public static bool TryShare(SqlSession session, Guid id, string key, long bytes, long? stampMs) =>
        // The update changes nothing, but locks the row. Otherwise another transaction could release the object without seeing the new slices.
        session.Execute(
            $"""
            INSERT INTO objects (id, key, bytes, state, changed_at, shared_until)
            VALUES (@object, @key, @bytes, 'live', {session.Dialect.NowOrStamp}, {session.Dialect.Now} + @shared)
            ON CONFLICT (id) DO UPDATE SET bytes = objects.bytes WHERE objects.state = 'live' AND objects.key = @key AND objects.bytes = @bytes
            """,
            ("@object", id), ("@key", key), ("@bytes", bytes), ("@shared", SharedForMs), ("@stamp", stampMs ?? 0)) == 1;

    /// <summary>Marks each of the given objects as pending_delete if it has no slices, and expects no more.</summary>
    public static void ReleaseUnused(SqlSession session, IEnumerable<Guid> ids)
    {
        // Two transactions may remove the last two slices of an object. The second to lock the object sees that none is left.
        Guid[] objects = [.. ids.Distinct().Order()];
        session.LockEach("SELECT 1 FROM objects WHERE id = @id", objects, ["@id"], BindId);
        session.ExecuteMany(
            $"""
            UPDATE objects SET state = 'pending_delete', changed_at = {HoldSql.ReleasedAt(session)}
             WHERE id = @id AND state = 'live' AND NOT EXISTS (SELECT 1 FROM segments s WHERE s.object_id = objects.id)
               AND (shared_until IS NULL OR shared_until < {session.Dialect.Now})
            """,
            objects, ["@id"], BindId);
    }

    public static HashSet<Guid> FilterKnown(SqlSession session, IReadOnlyCollection<Guid> ids) =>
        ids.Count == 0 ? [] :
        [
            .. session.Query(
                $"""
                SELECT id FROM objects
                 WHERE deleted_at IS NULL AND id IN (SELECT i FROM {session.Dialect.RowsOf("@ids", ("i", session.Dialect.UuidType))} AS wanted)
                   AND (state = 'pending_delete' OR (SELECT 1 FROM segments s WHERE s.object_id = objects.id LIMIT 1) = 1)
                """,
                static row => row.Guid(0), ("@ids", SqlJson.Write(ids.Select(id => id.ToString("D"))))),
        ];

    public static List<PartitionKnowledge> ReadKnowledge(SqlSession session, IReadOnlyCollection<TopicPartition> partitions)
    {
        List<PartitionKnowledge> all = new(partitions.Count);
        foreach (TopicPartition partition in partitions)
        {
            List<PartitionKnowledge> found = session.Query(
                """
                SELECT t.deleted_at, t.durability, l.epoch, l.end_offset, l.log_start_offset
                  FROM topics t LEFT JOIN partition_leases l ON l.topic_id = t.id AND l.partition = @partition WHERE t.id = @topic
                """,
                Knowledge, ("@topic", partition.Topic.Value), ("@partition", partition.Partition));
            all.Add(found.Count == 0 ? default : found[0]);
        }
        return all;
    }

    public static long CountPending(SqlSession session) =>
        session.Scalar("SELECT count(*) FROM objects WHERE state = 'pending_delete' AND deleted_at IS NULL")!.Value;

    public static bool HasAny(SqlSession session) => session.Scalar("SELECT 1 FROM objects WHERE state = 'live' LIMIT 1") is not null;

    public static ObjectTotals Measure(SqlSession session) => session.Query(
        "SELECT count(*), CAST(coalesce(sum(bytes), 0) AS BIGINT) FROM objects WHERE state = 'live'",
        row => new ObjectTotals(row.Long(0), row.Long(1)))[0];

    public static bool Tombstone(SqlSession session, Guid id, string key, long bytes)
    {
        // If a deleted object appears again after a late upload, its tombstone starts over. A tombstone that is still waiting keeps its time.
        session.Execute(
            $"""
            INSERT INTO objects (id, key, bytes, state, changed_at, shared_until)
            VALUES (@id, @key, @bytes, 'pending_delete', {HoldSql.ReleasedAt(session)}, {CommitExpected})
            ON CONFLICT (id) DO UPDATE SET key = excluded.key, deleted_at = NULL, changed_at = excluded.changed_at
             WHERE objects.state = 'pending_delete' AND objects.deleted_at IS NOT NULL
            """,
            ("@id", id), ("@key", key), ("@bytes", bytes));

        // This needs a statement of its own. The first one may have waited for a commit, and cannot see its slices.
        ReleaseUnused(session, [id]);
        return session.Scalar("SELECT 1 FROM objects WHERE id = @id AND state = 'pending_delete'", ("@id", id)) is not null;
    }

    public static List<PendingObject> ListPending(SqlSession session, TimeSpan age, int limit) =>
        session.Query(
            $"""
            SELECT id, key, bytes FROM objects
             WHERE state = 'pending_delete' AND changed_at < {session.Dialect.Now} - @age AND changed_at < @held AND deleted_at IS NULL
             ORDER BY changed_at, id LIMIT @limit
            """,
            row => new PendingObject(row.Guid(0), row.Text(1), row.Long(2)),
            ("@age", (long)age.TotalMilliseconds), ("@held", HoldSql.HeldFrom(session)), ("@limit", limit));

    public static bool MarkDeleted(SqlSession session, IReadOnlyCollection<Guid> ids)
    {
        session.ExecuteMany(
            $"UPDATE objects SET deleted_at = {session.Dialect.Now} WHERE id = @id AND state = 'pending_delete' AND deleted_at IS NULL",
            ids.ToArray(), ["@id"], BindId);
        return true;
    }

    public static int Forget(SqlSession session, TimeSpan age)
    {
        long now = Now(session);
        long before = now - (long)age.TotalMilliseconds;
        return session.Execute(
            "DELETE FROM objects WHERE state = 'pending_delete' AND deleted_at < @soon AND (shared_until IS NULL OR deleted_at < @before)",
            ("@before", before), ("@soon", Math.Max(before, now - (long)CommittedStayMax.TotalMilliseconds)));
    }

    // The voters of a cluster replay each change. A deletion with a limit could remove other rows there, so each row is named.
    private static Guid[] PruneSegments(SqlSession session, int limit)
    {
        List<(Guid Object, Guid Topic, int Partition)> rows = session.Query(
            UnneededSegments, row => (row.Guid(0), row.Guid(1), row.Int(2)), ("@limit", limit));
        int[] removed = session.ExecuteMany(
            "DELETE FROM segments WHERE object_id = @object AND topic_id = @topic AND partition = @partition",
            rows, ["@object", "@topic", "@partition"], static (row, values) => (values[0], values[1], values[2]) = row);
        return [.. rows.Where((_, i) => removed[i] > 0).Select(row => row.Object)];
    }

    // PostgreSQL cannot use an index to compare with its clock, because the clock moves during the statement.
    private static long Now(SqlSession session) => session.Scalar($"SELECT {session.Dialect.Now}")!.Value;

    private static PartitionKnowledge Knowledge(SqlRow row) =>
        !row.IsNull(0) ? new PartitionKnowledge(PartitionPresence.Deleted, default, 0, 0)
        : row.IsNull(2) ? default
        : new PartitionKnowledge(PartitionPresence.Live, TopicSql.Durability(row.Text(1)), row.Long(2), row.Long(3)) { LogStartOffset = row.Long(4) };

    private static void BindId(Guid id, object?[] values) => values[0] = id;
}

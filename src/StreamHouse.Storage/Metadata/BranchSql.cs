using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions that build a topic from the rows of a checkpoint. Until the last one, the topic is deleted and has an empty name.</summary>
internal static class BranchSql
{
    /// <summary>The columns that a branch copies, by table. Pages have them in this order.</summary>
    public static readonly IReadOnlyList<(string Table, string[] Columns)> Copied =
    [
        ("partition_leases",
        [
            "partition", "epoch", "end_offset", "log_start_offset", "state_slices", "open_transactions", "aborted_end_offset", "compacted_offset",
            "verdicts",
        ]),
        ("segments",
        [
            "object_id", "partition", "base_offset", "end_offset", "epoch", "position", "length", "max_timestamp", "records", "codecs",
            "uncompressed_length", "level", "committed_at", "producers", "tombstones_since",
        ]),
        ("leader_epochs", ["partition", "epoch", "start_offset"]),
        ("aborted_transactions", ["partition", "last_offset", "producer_id", "first_offset", "stable_offset"]),
        ("group_offsets", ["group_id", "partition", "offset", "leader_epoch", "metadata", "committed_at"]),
        ("queue_partitions",
        [
            "group_id", "partition", "version", "epoch", "cursor_offset", "start_offset", "ready", "held", "waiting", "rejected", "dead", "expired",
        ]),
        ("queue_pages", ["group_id", "partition", "page", "ranges"]),
    ];

    /// <summary>The tables with what each group has read of each partition.</summary>
    public static readonly string[] OfGroups = ["group_offsets", "queue_partitions", "queue_pages"];

    public static bool Begin(SqlSession session, TopicDescription topic, TopicId source)
    {
        ClusterVersion.Raise(session);
        RequireHold(session, topic.Id);
        TopicSql.Insert(session, topic with { Name = "" }, version: 0);
        session.Execute(
            "UPDATE topics SET deleted_at = 0, kept_in = 0, origin = (SELECT coalesce(origin, id) FROM topics WHERE id = @source) WHERE id = @id",
            ("@source", source.Value), ("@id", topic.Id.Value));
        return true;
    }

    public static bool Add(SqlSession session, TopicId topic, byte[] encoded)
    {
        RequireHold(session, topic);
        RowPage page = new(encoded);
        string[] columns = Copied.FirstOrDefault(c => c.Table == page.Table && c.Columns.SequenceEqual(page.Columns)).Columns
            ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "The servers have different versions. Finish the upgrade first.");
        object?[][] rows = [.. page.ReadRows().Select(object?[] (row) => [.. row, topic.Value])];
        if (page.Table == "segments")
        {
            Revive(session, [.. rows.Select(row => Guid.Parse((string)row[0]!)).Distinct().Order()]);
        }
        if (page.Table != "partition_leases")
        {
            session.Dialect.Insert(session, page.Table, [.. columns, "topic_id"], rows);
            return true;
        }
        session.ExecuteMany(
            $"UPDATE partition_leases SET {string.Join(", ", columns.Skip(1).Select(c => $"{c} = @{c}"))}, own_from = @end_offset "
            + "WHERE topic_id = @topic AND partition = @partition",
            rows, [.. columns.Select(column => $"@{column}"), "@topic"], static (row, values) => row.CopyTo(values, 0));
        return true;
    }

    public static bool Finish(SqlSession session, TopicDescription topic, TopicId? replaced, TopicId? undeleted, IReadOnlyList<ReplicaSet>? replicas)
    {
        if (replaced is { } present)
        {
            TopicSql.Delete(session, present);
            CutSql.CutTopic(session, present);
            QueueSettingSql.Pack(session, present);
        }
        (string, object?) id = ("@id", topic.Id.Value), name = ("@name", topic.Name), version = ("@version", ClusterVersion.Raise(session));
        RequireHold(session, topic.Id);
        TopicSql.RequireFreeName(session, topic);

        // Only a higher epoch tells clients that the offsets of this name have changed their meaning.
        long last = session.Scalar("SELECT max(last_epoch) FROM topics WHERE name = @name", name) ?? 0;
        session.Execute(
            "UPDATE partition_leases SET epoch = CASE WHEN epoch < @last THEN @last ELSE epoch END, changed = @version WHERE topic_id = @id",
            ("@last", last), version, id);
        session.Execute("UPDATE topics SET name = @name, deleted_at = NULL, kept_in = NULL, changed = @version WHERE id = @id", name, version, id);
        session.Execute("DELETE FROM holds WHERE id = @id", id);
        QueueCopySql.AdoptBranch(session, topic.Id);
        if (replaced is { } deleted)
        {
            QueueSettingSql.Release(session, deleted);
        }
        if (undeleted is { } back)
        {
            session.Execute("UPDATE topics SET kept_in = 0 WHERE id = @id AND deleted_at IS NOT NULL", ("@id", back.Value));
        }
        return replicas is null || ReplicaSql.Place(session, topic.Id, topic.Partitions, replicas);
    }

    public static List<string> ListRelatives(SqlSession session, TopicId topic) => session.Query(
        """
        SELECT name FROM topics WHERE deleted_at IS NULL AND id <> @id AND coalesce(origin, id) = (SELECT coalesce(origin, id) FROM topics WHERE id = @id)
         ORDER BY name
        """,
        static row => row.Text(0), ("@id", topic.Value));

    public static List<KeptTopic> ListKept(SqlSession session, string? agentGroup, string? name) => session.Query(
        $"""
        SELECT id, name, deleted_at, kept_in FROM topics
         WHERE deleted_at IS NOT NULL AND (kept_in IS NULL OR kept_in IN (SELECT number FROM holds WHERE kind = {(int)HoldKind.Checkpoint}))
           AND name = coalesce(CAST(@name AS text), name) AND coalesce(agent_group, '') = coalesce(CAST(@group AS text), agent_group, '')
         ORDER BY changed DESC LIMIT 1000
        """,
        static row => new KeptTopic(
            new DeletedTopicEntry(row.Guid(0), row.Text(1), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(2))), row.IsNull(3) ? null : row.Long(3)),
        ("@name", name), ("@group", agentGroup));

    // The update also locks the objects that are still live. Otherwise a merge could release one without seeing the new slices.
    private static void Revive(SqlSession session, Guid[] objects)
    {
        int[] found = session.ExecuteMany(
            "UPDATE objects SET state = 'live' WHERE id = @id AND deleted_at IS NULL", objects, ["@id"], static (id, values) => values[0] = id);
        if (Array.IndexOf(found, 0) is >= 0 and int missing)
        {
            throw new BrokerException(BrokerErrorCode.DataDamaged, $"The checkpoint needs object {objects[missing]:D}, which is deleted.");
        }
    }

    private static void RequireHold(SqlSession session, TopicId topic)
    {
        if (!HoldSql.Renew(session, topic.Value))
        {
            throw new BrokerException(BrokerErrorCode.NoCheckpoint, "The checkpoint was dropped before the branch was complete. Nothing was changed.");
        }
    }
}

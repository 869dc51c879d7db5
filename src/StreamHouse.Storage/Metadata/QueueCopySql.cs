using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Carries queues into mirrors and branches. A mirror gets only their start offsets and dead records.</summary>
internal static class QueueCopySql
{
    /// <summary>
    /// Returns the start offsets that change something, by queue. Call it before any other lock, because it may raise the cluster's version.
    /// </summary>
    public static List<CopiedOffset[]> Plan(SqlSession session, IEnumerable<CopiedOffset> offsets)
    {
        List<CopiedOffset[]> plan = [];
        IEnumerable<CopiedOffset[]> queues = offsets.Where(o => o.IsOfQueue)
            .OrderBy(o => o.Partition.Topic.Value).ThenBy(o => o.Group, StringComparer.Ordinal).ThenBy(o => o.Partition.Partition)
            .GroupBy(o => (o.Partition.Topic, o.Group), (_, same) => same.ToArray());
        foreach (CopiedOffset[] starts in queues)
        {
            (string group, TopicId topic) = (starts[0].Group, starts[0].Partition.Topic);
            Dictionary<TopicPartition, QueueRow> rows = QueueSql.List(session, group, topic).ToDictionary(row => row.Partition);
            CopiedOffset[] changes = Array.FindAll(
                starts, o => !rows.TryGetValue(o.Partition, out QueueRow? row) || (row.IsCopied && !IsStored(o, row)));
            if (changes.Length == 0 || !MayShare(session, group))
            {
                continue;
            }

            // A leader notices a later start when it tries to take. It must be told of an earlier one, and of a new queue.
            if (Array.Exists(changes, o => !(rows.GetValueOrDefault(o.Partition)?.Cursor <= o.Offset)))
            {
                Announce(session, topic);
            }
            plan.Add(changes);
        }
        return plan;
    }

    /// <summary>Stores one queue of a plan. A partition whose start the source does not know begins with the log.</summary>
    public static void Copy(SqlSession session, CopiedOffset[] starts)
    {
        (string group, TopicId topic) = (starts[0].Group, starts[0].Partition.Topic);
        QueueAdminSql.AddGroup(session, group);
        session.Execute(
            """
            INSERT INTO queue_partitions (group_id, topic_id, partition, version, epoch, cursor_offset, start_offset, copied)
            SELECT @group, topic_id, partition, @version, epoch, log_start_offset, log_start_offset, 1
              FROM partition_leases WHERE topic_id = @topic ORDER BY partition
            ON CONFLICT (topic_id, group_id, partition) DO NOTHING
            """,
            ("@group", group), ("@topic", topic.Value), ("@version", NewVersion(session)));
        QueueAdminSql.Restart(
            session, group, topic, [.. starts.Where(o => o.Dead is null).Select(o => (o.Partition.Partition, o.Offset))], isCopy: true);
        foreach (CopiedOffset start in starts)
        {
            int partition = start.Partition.Partition;
            if (start.Dead is { } dead && QueueAdminSql.RestartRows(session, group, topic, [(partition, start.Offset)], isCopy: true) is [1])
            {
                session.Execute(
                    $"UPDATE queue_partitions SET dead = @dead, expired = @expired WHERE {QueueSql.OnePartition}",
                    ("@dead", dead.Failed), ("@expired", dead.Expired), ("@group", group), ("@topic", topic.Value), ("@partition", partition));
                QueueSql.ReplacePages(session, group, start.Partition, dead.Pages);
            }
        }
    }

    /// <summary>Gives a new mirror the start offsets of the topic that it replaces, within bounds. The mirror has not reached them yet.</summary>
    public static void Keep(SqlSession session, TopicId mirror, TopicId? replaced, IReadOnlyList<KeptOffsets> kept, bool isReset)
    {
        const string Start = "CASE WHEN start_offset < @min THEN @min WHEN start_offset > @max THEN @max ELSE start_offset END";
        session.ExecuteMany(
            $"""
            INSERT INTO queue_partitions (group_id, topic_id, partition, version, epoch, cursor_offset, start_offset, copied)
            SELECT group_id, @id, partition, version, 0, {Start}, {Start}, {(isReset ? "copied" : "1")}
              FROM queue_partitions WHERE topic_id = @replaced AND partition = @partition
            """,
            kept, ["@id", "@replaced", "@partition", "@min", "@max"],
            (k, values) => (values[0], values[1], values[2], values[3], values[4]) = (mirror.Value, replaced?.Value, k.Partition, k.Min, k.Max));
        if (replaced is { } deleted)
        {
            QueueSettingSql.Release(session, deleted);
        }
    }

    /// <summary>
    /// Creates the groups of a branch's queues that were deleted since the checkpoint, with their settings. A consumer group that
    /// has taken such an id keeps it.
    /// </summary>
    public static void AdoptBranch(SqlSession session, TopicId branch)
    {
        foreach (string group in QueueSql.List(session, null, branch).Select(row => row.Group).Distinct())
        {
            if (MayShare(session, group))
            {
                QueueAdminSql.AddGroup(session, group);
                QueueSettingSql.Unpack(session, group, branch);
                Announce(session, branch);
            }
            else
            {
                QueueAdminSql.DeleteRows(session, group, branch);
            }
        }
    }

    // Records die only as the start offset passes them, so the counts tell all other changes.
    private static bool IsStored(CopiedOffset start, QueueRow row) =>
        (row.StartOffset, row.Counts.Dead, row.Counts.Expired) == (start.Offset, start.Dead?.Failed ?? 0, start.Dead?.Expired ?? 0);

    private static bool MayShare(SqlSession session, string group) =>
        QueueAdminSql.IsGroup(session, group) || GroupSql.Find(session, group) is null;

    // The store has no random numbers. Each deletion of a queue raises the cluster's version, so no late write fits this one.
    private static long NewVersion(SqlSession session) =>
        (long)(StableHash.Mix((ulong)session.Scalar("SELECT version FROM membership")!.Value) >> 12);

    private static void Announce(SqlSession session, TopicId topic)
    {
        ClusterVersion.Raise(session);
        string agentGroup = TopicSql.FindConfig(session, topic)?.AgentGroup ?? "";
        QueueAdminSql.CountResets(session, ClusterSettings.PrefixOf(agentGroup) + ClusterSettings.QueueResetsName, 1);
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Creates, resets and deletes queues. Each transaction first raises the cluster's version, so they run in turn.</summary>
internal static class QueueAdminSql
{
    private const string OneQueue = QueueSql.OneQueue;

    public static bool Start(SqlSession session, QueueStarts starts)
    {
        (string group, TopicId topic) = (starts.Group, starts.Topic);
        ClusterVersion.Raise(session);
        TopicSql.Require(session, topic);
        bool isNew = QueueSql.List(session, group, topic).Count == 0;
        if (isNew && starts.MustExist)
        {
            throw QueueSql.Unknown();
        }

        AddGroup(session, group);
        if ((starts.NeededSettings ?? []).Any(name => session.Scalar("SELECT 1 FROM cluster_settings WHERE name = @name", ("@name", name)) is null))
        {
            throw QueueStarts.SettingsGone();
        }

        if (starts.Reset.Count > 0)
        {
            RequireEmpty(session, group);
        }
        if (isNew)
        {
            QueueSql.Add(session, group, topic, [.. starts.Offsets.Index()], starts.NewVersion);
        }
        else if (starts.Reset.Count > 0)
        {
            Reset(session, starts);
        }
        CountResets(session, starts.ResetsName, isNew || starts.Reset.Count == 0 ? 0 : 1);
        return isNew;
    }

    public static bool Delete(SqlSession session, string group, TopicId? topic, string resetsName)
    {
        ClusterVersion.Raise(session);
        if (!IsGroup(session, group))
        {
            throw new BrokerException(BrokerErrorCode.GroupNotFound, "There is no such share group.");
        }
        RequireEmpty(session, group);
        TopicId[] topics = [.. QueueSql.List(session, group, topic).Select(row => row.Partition.Topic).Distinct().OrderBy(id => id.Value)];
        if (topic is null)
        {
            session.Execute("DELETE FROM queue_groups WHERE group_id = @group", ("@group", group));
            QueueSettingSql.EndGroup(session, group);
        }
        else if (topics.Length == 0)
        {
            throw QueueSql.Unknown();
        }
        foreach (TopicId id in topics)
        {
            DeleteRows(session, group, id);
        }
        CountResets(session, resetsName, 1);
        return true;
    }

    public static bool Remove(SqlSession session, string group, TopicId topic, IReadOnlyList<string> settings, string resetsName)
    {
        Delete(session, group, topic, resetsName);
        if (QueueSql.List(session, group, null).Count == 0)
        {
            Delete(session, group, null, resetsName);
            SettingSql.Change(session, settings.ToDictionary(name => name, string? (_) => null));
        }

        return true;
    }

    /// <summary>Makes an id that of a share group, unless it is. The caller has raised the cluster's version.</summary>
    public static void AddGroup(SqlSession session, string group)
    {
        if (IsGroup(session, group))
        {
            return;
        }
        if (GroupSql.Find(session, group) is not null)
        {
            throw new BrokerException(
                BrokerErrorCode.InconsistentGroupProtocol, "A consumer group has this id, so a queue cannot use it. Choose another group.");
        }
        session.Execute("INSERT INTO queue_groups (group_id) VALUES (@group)", ("@group", group));
    }

    public static bool IsGroup(SqlSession session, string group) =>
        session.Scalar("SELECT 1 FROM queue_groups WHERE group_id = @group", ("@group", group)) is not null;

    /// <summary>Adds to <see cref="ClusterSettings.QueueResets"/>. Its row also tells the servers that there are queues.</summary>
    public static void CountResets(SqlSession session, string name, int resets)
    {
        session.Execute(
            """
            INSERT INTO cluster_settings (name, value) VALUES (@name, '1')
            ON CONFLICT (name) DO UPDATE SET value = CAST(CAST(cluster_settings.value AS bigint) + @resets AS text)
            """,
            ("@name", name), ("@resets", resets));
        SettingJournal.Note(session, [name]);
    }

    public static void DeleteRows(SqlSession session, string group, TopicId topic)
    {
        LockRows(session, group, topic);
        session.Execute($"DELETE FROM queue_partitions WHERE {OneQueue}", ("@group", group), ("@topic", topic.Value));
        session.Execute($"DELETE FROM queue_pages WHERE {OneQueue}", ("@group", group), ("@topic", topic.Value));
    }

    /// <summary>Lets partitions begin anew at offsets. A copy from a mirror's source changes only the rows that follow that source.</summary>
    public static void Restart(SqlSession session, string group, TopicId topic, IReadOnlyList<(int Partition, long Offset)> starts, bool isCopy)
    {
        int[] changed = RestartRows(session, group, topic, starts, isCopy);
        session.ExecuteMany(
            $"DELETE FROM queue_pages WHERE {QueueSql.OnePartition}", [.. starts.Where((_, i) => changed[i] == 1)],
            ["@group", "@topic", "@partition"],
            (start, values) => (values[0], values[1], values[2]) = (group, topic.Value, start.Partition));
    }

    /// <summary>Like <see cref="Restart"/>, but the caller replaces the pages. Returns 1 for each row that has changed.</summary>
    public static int[] RestartRows(
        SqlSession session, string group, TopicId topic, IReadOnlyList<(int Partition, long Offset)> starts, bool isCopy) =>
        session.ExecuteMany(
            $"""
            UPDATE queue_partitions SET cursor_offset = @offset, start_offset = @offset, {(isCopy ? "version = version + 1" : "copied = 0")},
                   epoch = (SELECT l.epoch FROM partition_leases l WHERE l.topic_id = @topic AND l.partition = @partition),
                   ready = 0, held = 0, waiting = 0, rejected = 0, dead = 0, expired = 0, is_full = 0
             WHERE {QueueSql.OnePartition} {(isCopy ? "AND copied = 1" : "")}
            """,
            starts, ["@group", "@topic", "@partition", "@offset"],
            (start, values) => (values[0], values[1], values[2], values[3]) = (group, topic.Value, start.Partition, start.Offset));

    // All versions rise, because the child of a split must wait for a reset parent again.
    private static void Reset(SqlSession session, QueueStarts starts)
    {
        (string group, TopicId topic) = (starts.Group, starts.Topic);
        LockRows(session, group, topic);
        QueueSql.Add(session, group, topic, [.. starts.Reset.Select(partition => (partition, 0L))], starts.NewVersion);
        session.Execute($"UPDATE queue_partitions SET version = version + 1 WHERE {OneQueue}", ("@group", group), ("@topic", topic.Value));
        Restart(session, group, topic, [.. starts.Reset.Select(partition => (partition, starts.Offsets[partition]))], isCopy: false);
    }

    private static void LockRows(SqlSession session, string group, TopicId topic) =>
        session.Lock($"SELECT 1 FROM queue_partitions WHERE {OneQueue} ORDER BY partition", ("@group", group), ("@topic", topic.Value));

    // A member is stored before it learns that it has joined, so the row decides.
    private static void RequireEmpty(SqlSession session, string group)
    {
        if (!session.LockShared("SELECT 1 FROM queue_groups WHERE group_id = @group AND members IS NULL", ("@group", group)))
        {
            throw new BrokerException(BrokerErrorCode.GroupNotEmpty, GroupErrors.MessageOf(BrokerErrorCode.GroupNotEmpty));
        }
    }
}

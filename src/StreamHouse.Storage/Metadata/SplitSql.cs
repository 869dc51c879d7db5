using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>splits</c>.</summary>
internal static class SplitSql
{
    public const string Table = "splits";

    private const string Columns = "topic_id, partition, parent, partitioner, started_at, split_offset, opened_at";

    public static TopicDescription Begin(SqlSession session, SplitStart start)
    {
        ClusterVersion.Raise(session);
        TopicDescription topic = TopicSql.Require(session, start.Topic);
        string? obstacle = SplitRules.FindObstacle(topic, start.Partitioner, MirrorSql.IsCopying(session, topic.Id))
            ?? (topic.Partitions == start.Parents ? null : $"It has {topic.Partitions} partitions by now.");
        if (obstacle is not null)
        {
            throw SplitRules.Refusal(topic, obstacle);
        }
        TopicSql.Grow(session, topic.Id, 2 * start.Parents);
        _ = start.Replicas is null || ReplicaSql.Place(session, topic.Id, 2 * start.Parents, start.Replicas);
        var now = DateTimeOffset.FromUnixTimeMilliseconds(session.Scalar($"SELECT {session.Dialect.Now}")!.Value);
        Store(session, topic.Id, new TopicSplits(
            start.Partitioner, [.. Enumerable.Range(0, start.Parents).Select(p => new PartitionSplit(p + start.Parents, p, now, null, null))]));
        TopicSql.ChangeConfig(session, topic.Id, config => config.With(TopicConfig.PartitionerName, start.Partitioner.Name()));
        AddOffsets(session, topic.Id, [.. Enumerable.Range(start.Parents, start.Parents)], start.Readers);
        return TopicSql.Require(session, topic.Id);
    }

    public static EndedSplits End(SqlSession session, TopicId topic, Guid holder, IReadOnlyList<SplitEnd> ends)
    {
        long version = ClusterVersion.Raise(session);
        TopicDescription before = TopicSql.Require(session, topic);
        bool[] areHeld =
        [
            .. ends.Select(end => session.Scalar(
                """
                SELECT 1 FROM partition_leases
                 WHERE topic_id = @id AND partition = @parent AND epoch = @epoch AND holder = @me AND end_offset >= @end
                """,
                ("@id", topic.Value), ("@parent", end.Lease.Partition.Partition), ("@epoch", end.Lease.Epoch), ("@me", holder),
                ("@end", end.Offset)) is not null),
        ];

        // A forced promotion can leave a parent that ends below its source's split offset. Groups would wait there for ever.
        (PartitionSplit Split, long Offset)[] changed =
        [
            .. ends.Where((_, at) => areHeld[at]).SelectMany(end => (before.Splits?.From(end.Lease.Partition.Partition) ?? [])
                .Where(split => split.Partitions <= end.Partitions && !(split.SplitOffset <= end.Offset)).Select(split => (split, end.Offset))),
        ];
        session.ExecuteMany(
            $"""
            UPDATE splits SET split_offset = @end, opened_at = coalesce(opened_at, {session.Dialect.Now})
             WHERE topic_id = @id AND partition = @child
            """,
            changed, ["@end", "@id", "@child"], (one, values) => (values[0], values[1], values[2]) = (one.Offset, topic.Value, one.Split.Child));

        // Groups may have made their first commits during the split.
        AddOffsets(session, topic, [.. changed.Where(one => !one.Split.IsOpen).Select(one => one.Split.Child)], []);
        NoteChange(session, topic, version);
        return new EndedSplits(TopicSql.Require(session, topic), areHeld);
    }

    public static TopicDescription Copy(SqlSession session, TopicId topic, TopicSplits splits, IReadOnlyList<ReplicaSet>? replicas)
    {
        long version = ClusterVersion.Raise(session);
        TopicDescription present = TopicSql.Require(session, topic);
        if (!MirrorSql.IsCopying(session, topic) || present.Splits?.IsContinuedBy(splits) == false)
        {
            return present;
        }
        int partitions = splits.Children[^1].Child + 1;
        _ = partitions <= present.Partitions || MirrorSql.Grow(session, topic, partitions, replicas);
        Store(session, topic, splits);

        // Only groups that read here need them. The others get the offsets of the source.
        AddOffsets(session, topic, [.. splits.Children.Where(c => present.Splits?.Of(c.Child) is null).Select(c => c.Child)], []);
        NoteChange(session, topic, version);
        return TopicSql.Require(session, topic);
    }

    /// <summary>Adds rows, and opens the children that have an offset.</summary>
    public static void Store(SqlSession session, TopicId topic, TopicSplits splits)
    {
        session.ExecuteMany(
            $"""
            INSERT INTO splits ({Columns}) VALUES (@id, @child, @parent, @partitioner, @started, @end, @opened)
            ON CONFLICT (topic_id, partition) DO UPDATE SET split_offset = excluded.split_offset, opened_at = excluded.opened_at
             WHERE excluded.split_offset IS NOT NULL
            """,
            splits.Children, ["@id", "@child", "@parent", "@partitioner", "@started", "@end", "@opened"],
            (split, values) =>
            {
                (values[0], values[1], values[2], values[3]) = (topic.Value, split.Child, split.Parent, splits.Partitioner.Name());
                (values[4], values[5], values[6]) =
                    (split.StartedAt.ToUnixTimeMilliseconds(), split.SplitOffset, split.OpenedAt?.ToUnixTimeMilliseconds());
            });
    }

    /// <summary>Completes the descriptions of topics.</summary>
    public static List<TopicDescription> AddTo(SqlSession session, List<TopicDescription> topics) =>
        Read(session, topics.Select(t => t.Id)) is { Count: > 0 } splits ? topics.ConvertAll(t => t with { Splits = splits.GetValueOrDefault(t.Id) })
            : topics;

    /// <summary>Completes leases that were just taken. Their new holder's view of the topics may be old.</summary>
    public static List<Lease> AddTo(SqlSession session, List<Lease> leases) =>
        Read(session, leases.Select(l => l.Partition.Topic)) is { Count: > 0 } splits
            ? leases.ConvertAll(l => l with { Splits = splits.GetValueOrDefault(l.Partition.Topic)?.LineageOf(l.Partition.Partition) })
            : leases;

    /// <summary>Refuses new settings that would break the order of a split topic's keys. Returns those to store.</summary>
    public static TopicConfig CheckConfig(SqlSession session, TopicId topic, TopicConfig before, TopicConfig after)
    {
        if (Read(session, [topic]).GetValueOrDefault(topic) is not { } splits)
        {
            return after;
        }
        string name = splits.Partitioner.Name();
        if (after.Overrides.ContainsKey(TopicConfig.PartitionerName) && after.Partitioner != splits.Partitioner)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig, $"The topic was split by {name}, so {TopicConfig.PartitionerName} cannot change.");
        }
        if (after.CleanupPolicy.HasFlag(CleanupPolicy.Compact) && !before.CleanupPolicy.HasFlag(CleanupPolicy.Compact) && session.Scalar(
            """
            SELECT s.parent FROM splits s JOIN partition_leases l ON l.topic_id = s.topic_id AND l.partition = s.parent
             WHERE s.topic_id = @id AND (s.split_offset IS NULL OR l.log_start_offset < s.split_offset) ORDER BY s.parent LIMIT 1
            """,
            ("@id", topic.Value)) is { } parent)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                $"The topic cannot be compacted while partition {parent} has records from before its split. "
                + "Old values of moved keys would stay there. Trim those records, or wait until they expire.");
        }
        return after.Partitioner == splits.Partitioner ? after : after.With(TopicConfig.PartitionerName, name);
    }

    public static bool IsSplit(SqlSession session, TopicId topic) =>
        session.Scalar("SELECT 1 FROM splits WHERE topic_id = @id LIMIT 1", ("@id", topic.Value)) is not null;

    private static Dictionary<TopicId, TopicSplits> Read(SqlSession session, IEnumerable<TopicId> topics)
    {
        HashSet<TopicId> wanted = [.. topics];
        List<TopicId> split = wanted.Count <= 1 ? [.. wanted]
            : session.Query("SELECT topic_id FROM splits WHERE parent = 0 GROUP BY topic_id", static row => new TopicId(row.Guid(0)));
        Dictionary<TopicId, TopicSplits> found = [];
        foreach (TopicId topic in split.Where(wanted.Contains))
        {
            List<(string Partitioner, PartitionSplit Split)> rows =
                session.Query($"SELECT {Columns} FROM splits WHERE topic_id = @id ORDER BY partition", Map, ("@id", topic.Value));
            if (rows.Count > 0)
            {
                found[topic] = new TopicSplits(KeyPartitioners.Parse(rows[0].Partitioner), [.. rows.Select(row => row.Split)]);
            }
        }
        return found;
    }

    private static (string, PartitionSplit) Map(SqlRow row) => (row.Text(3), new PartitionSplit(
        row.Int(1), row.Int(2), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(4)), row.IsNull(5) ? null : row.Long(5),
        row.IsNull(6) ? null : DateTimeOffset.FromUnixTimeMilliseconds(row.Long(6))));

    // Without an offset, a group that resets to the end would skip the records that a child gets before it is assigned.
    private static void AddOffsets(SqlSession session, TopicId topic, int[] children, IReadOnlyList<string> readers)
    {
        if (MirrorSql.IsCopying(session, topic))
        {
            MirrorSql.StartLocalGroups(session, topic, children.Select(child => (child, 0L)));
            return;
        }
        List<string> groups =
            session.Query("SELECT DISTINCT group_id FROM group_offsets WHERE topic_id = @id", static row => row.Text(0), ("@id", topic.Value));
        session.ExecuteMany(
            $"""
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, committed_at)
            VALUES (@group, @id, @child, 0, -1, {session.Dialect.Now}) ON CONFLICT (group_id, topic_id, partition) DO NOTHING
            """,
            [.. groups.Union(readers).Order(StringComparer.Ordinal)
                .SelectMany(group => children.Order().Select(child => (Group: group, Child: child)))],
            ["@group", "@id", "@child"], (one, values) => (values[0], values[1], values[2]) = (one.Group, topic.Value, one.Child));
    }

    private static void NoteChange(SqlSession session, TopicId topic, long version) =>
        session.Execute("UPDATE topics SET changed = @version WHERE id = @id", ("@version", version), ("@id", topic.Value));
}

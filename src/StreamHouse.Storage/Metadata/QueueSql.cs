using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>The leaders' transactions on <c>queue_partitions</c> and <c>queue_pages</c>. Rows are locked by topic, group and partition.</summary>
internal static class QueueSql
{
    public const string OneQueue = "group_id = @group AND topic_id = @topic";

    public const string OnePartition = $"{OneQueue} AND partition = @partition";

    private const string Rows =
        """
        SELECT q.group_id, q.topic_id, q.partition, q.version, q.epoch, q.cursor_offset, q.start_offset,
               q.ready, q.held, q.waiting, q.rejected, q.dead, q.expired, q.is_full, q.copied
          FROM queue_partitions q JOIN topics t ON t.id = q.topic_id AND t.deleted_at IS NULL
        """;

    private const string InOrder = "ORDER BY q.topic_id, q.group_id, q.partition";

    public static List<QueueRow> List(SqlSession session, string? group, TopicId? topic) => (group, topic) switch
    {
        (null, null) => session.Query($"{Rows} {InOrder}", Map),
        (null, { } id) => session.Query($"{Rows} WHERE topic_id = @topic {InOrder}", Map, ("@topic", id.Value)),
        (_, null) => session.Query($"{Rows} WHERE group_id = @group {InOrder}", Map, ("@group", group)),
        (_, { } id) => session.Query($"{Rows} WHERE {OneQueue} {InOrder}", Map, ("@group", group), ("@topic", id.Value)),
    };

    public static QueueLoad Load(SqlSession session, QueueClaim claim)
    {
        (string, object?)[] key = [("@group", claim.Group), ("@topic", claim.Partition.Topic.Value), ("@partition", claim.Partition.Partition)];
        if (!session.LockShared(
            "SELECT 1 FROM partition_leases WHERE topic_id = @topic AND partition = @partition AND epoch = @epoch AND holder = @me",
            key[1], key[2], ("@epoch", claim.Epoch), ("@me", claim.Holder)))
        {
            throw new BrokerException(BrokerErrorCode.NotLeader, "Another server leads the partition now. Retry.");
        }
        if (session.Scalar($"SELECT 1 FROM queue_partitions WHERE {OnePartition}", key) is null
            && session.LockShared($"SELECT 1 FROM queue_partitions WHERE {OneQueue} AND partition = 0", key[0], key[1]))
        {
            Add(session, claim.Group, claim.Partition.Topic, [(claim.Partition.Partition, 0)], claim.NewVersion);
        }
        if (session.Execute($"UPDATE queue_partitions SET version = version + 1 WHERE {OnePartition}", key) == 0
            || session.Query($"{Rows} WHERE {OnePartition}", Map, key) is not [QueueRow found])
        {
            throw Unknown();
        }
        return new QueueLoad(found, ReadPages(session, key), ClusterVersion.Read(session));
    }

    /// <summary>The rows of a deleted topic stay for a while. They take no write, because its leader may not know of the deletion yet.</summary>
    public static bool[] Write(SqlSession session, IReadOnlyList<QueueWrite> writes)
    {
        int[] order =
        [
            .. Enumerable.Range(0, writes.Count).OrderBy(i => writes[i].Row.Partition.Topic.Value)
                .ThenBy(i => writes[i].Row.Group, StringComparer.Ordinal).ThenBy(i => writes[i].Row.Partition.Partition),
        ];
        int[] stored = session.ExecuteMany(
            $"""
            UPDATE queue_partitions SET version = version + 1, epoch = @epoch, cursor_offset = @cursor, start_offset = @start,
                   ready = @ready, held = @held, waiting = @waiting, rejected = @rejected, dead = @dead, expired = @expired, is_full = @full,
                   copied = CASE WHEN @held > 0 AND @copied = 0 THEN 0 ELSE copied END
             WHERE {OnePartition} AND version = @version AND EXISTS (SELECT 1 FROM topics t WHERE t.id = @topic AND t.deleted_at IS NULL)
            """,
            order,
            [
                "@group", "@topic", "@partition", "@version", "@epoch", "@cursor", "@start",
                "@ready", "@held", "@waiting", "@rejected", "@dead", "@expired", "@full", "@copied",
            ],
            (i, values) =>
            {
                QueueRow row = writes[i].Row;
                BindKey(row, values);
                (values[3], values[4], values[5], values[6]) = (row.Version, row.Epoch, row.Cursor, row.StartOffset);
                (values[7], values[8], values[9]) = (row.Counts.Ready, row.Counts.Held, row.Counts.Waiting);
                (values[10], values[11], values[12]) = (row.Counts.Rejected, row.Counts.Dead, row.Counts.Expired);
                (values[13], values[14]) = (row.IsFull ? 1 : 0, row.IsCopied ? 1 : 0);
            });
        Array.Sort(order, stored);
        WritePages(session, [.. writes.Where((_, i) => stored[i] == 1).SelectMany(write => write.Pages.Select(page => (write.Row, page)))]);
        return Array.ConvertAll(stored, rows => rows == 1);
    }

    /// <summary>Adds the rows that are missing. In a copied queue they are copied too, or the source's starts would never reach them.</summary>
    public static void Add(SqlSession session, string group, TopicId topic, IReadOnlyList<(int Partition, long Offset)> starts, long version) =>
        session.ExecuteMany(
            $"""
            INSERT INTO queue_partitions (group_id, topic_id, partition, version, epoch, cursor_offset, start_offset, copied)
            SELECT @group, topic_id, partition, @version, epoch, @offset, @offset,
                   (SELECT coalesce(max(copied), 0) FROM queue_partitions WHERE {OneQueue})
              FROM partition_leases WHERE topic_id = @topic AND partition = @partition
            ON CONFLICT (topic_id, group_id, partition) DO NOTHING
            """,
            starts, ["@group", "@topic", "@partition", "@offset", "@version"],
            (start, values) =>
            {
                (values[0], values[1], values[4]) = (group, topic.Value, version);
                (values[2], values[3]) = start;
            });

    public static BrokerException Unknown() =>
        new(BrokerErrorCode.UnknownQueue, "The group has no queue of this topic. Check both names with 'streamctl queue list', or create it.");

    /// <summary>Gives a partition exactly these pages. It writes only those that differ.</summary>
    public static void ReplacePages(SqlSession session, string group, TopicPartition partition, IReadOnlyList<StoredPage> pages)
    {
        (string, object?)[] key = [("@group", group), ("@topic", partition.Topic.Value), ("@partition", partition.Partition)];
        Dictionary<long, byte[]> present = ReadPages(session, key).ToDictionary(page => page.Number, page => page.Ranges);
        IEnumerable<StoredPage> changes = pages.Where(page => !page.Ranges.AsSpan().SequenceEqual(present.GetValueOrDefault(page.Number)))
            .Concat(present.Keys.Except(pages.Select(page => page.Number)).Select(number => new StoredPage(number, [])));
        QueueRow row = new(group, partition, 0, 0, 0, 0, default, IsFull: false);
        WritePages(session, [.. changes.Select(page => (row, page))]);
    }

    private static List<StoredPage> ReadPages(SqlSession session, (string, object?)[] key) => session.Query(
        $"SELECT page, ranges FROM queue_pages WHERE {OnePartition} ORDER BY page", static row => new StoredPage(row.Long(0), row.Bytes(1)), key);

    private static void WritePages(SqlSession session, List<(QueueRow Row, StoredPage Page)> pages)
    {
        session.ExecuteMany(
            $"DELETE FROM queue_pages WHERE {OnePartition} AND page = @page",
            pages.FindAll(static one => one.Page.Ranges.Length == 0), ["@group", "@topic", "@partition", "@page"],
            static (one, values) =>
            {
                BindKey(one.Row, values);
                values[3] = one.Page.Number;
            });
        session.ExecuteMany(
            """
            INSERT INTO queue_pages (group_id, topic_id, partition, page, ranges) VALUES (@group, @topic, @partition, @page, @ranges)
            ON CONFLICT (topic_id, group_id, partition, page) DO UPDATE SET ranges = excluded.ranges
            """,
            pages.FindAll(static one => one.Page.Ranges.Length > 0), ["@group", "@topic", "@partition", "@page", "@ranges"],
            static (one, values) =>
            {
                BindKey(one.Row, values);
                (values[3], values[4]) = (one.Page.Number, one.Page.Ranges);
            });
    }

    private static void BindKey(QueueRow row, object?[] values) =>
        (values[0], values[1], values[2]) = (row.Group, row.Partition.Topic.Value, row.Partition.Partition);

    private static QueueRow Map(SqlRow row) => new(
        row.Text(0), new TopicPartition(new TopicId(row.Guid(1)), row.Int(2)), row.Long(3), row.Long(4), row.Long(5), row.Long(6),
        new QueueCounts(row.Long(7), row.Long(8), row.Long(9), row.Long(10), row.Long(11), row.Long(12)), row.Int(13) == 1)
    {
        IsCopied = row.Int(14) == 1,
    };
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on the replicas in <c>partition_leases</c>. The column <c>replicas</c> has a <see cref="ReplicaSetText"/>.</summary>
internal static class ReplicaSql
{
    private const string Store =
        """
        UPDATE partition_leases SET replicas = @replicas, replicas_revision = @revision, changed = @version
         WHERE topic_id = @topic AND partition = @partition AND replicas_revision = @revision - 1
        """;

    public static bool CreateTopic(SqlSession session, TopicDescription topic, IReadOnlyList<ReplicaSet> replicas)
    {
        TopicSql.Create(session, topic);
        return Place(session, topic.Id, topic.Partitions, replicas);
    }

    public static bool AddPartitions(SqlSession session, TopicId topic, int partitions, IReadOnlyList<ReplicaSet> replicas) =>
        TopicSql.AddPartitions(session, topic, partitions) && Place(session, topic, partitions, replicas);

    public static bool[] Change(SqlSession session, IReadOnlyList<ReplicaChange> changes)
    {
        long version = ClusterVersion.Raise(session);
        LeaseSql.Lock(session, changes.Select(c => c.Partition));
        int[] matched = session.ExecuteMany(
            $"{Store} AND group_id = @group AND (@term = 0 OR raft_term = @term)", changes,
            ["@topic", "@partition", "@replicas", "@revision", "@version", "@group", "@term"],
            (change, values) =>
            {
                Bind(values, change.Partition, change.Replicas, version);
                (values[5], values[6]) = (change.Group, change.Term);
            });
        return Array.ConvertAll(matched, rows => rows == 1);
    }

    public static bool Refound(SqlSession session, Refounding plan)
    {
        long version = ClusterVersion.Raise(session);
        TopicPartition partition = plan.Lease.Partition;
        long group = session.Scalar("UPDATE group_ids SET next_id = next_id + 1 RETURNING next_id")!.Value - 1;
        bool isFenced = session.Execute(
            """
            UPDATE partition_leases
               SET group_id = @group, raft_term = 0, epoch = epoch + 1, holder = NULL, replicas = @replicas, replicas_revision = @revision,
                   changed = @version
             WHERE topic_id = @topic AND partition = @partition AND epoch = @epoch AND end_offset = @end
            """,
            ("@group", group), ("@replicas", ReplicaSetText.Format(plan.Replicas)), ("@revision", plan.Replicas.Revision), ("@version", version),
            ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@epoch", plan.Lease.Epoch), ("@end", plan.TieredEndOffset)) == 1;
        if (isFenced && !plan.IsLossless)
        {
            CutSql.CutPartition(session, plan);
        }
        return isFenced;
    }

    public static List<TopicId> FilterDeleted(SqlSession session, IReadOnlyList<TopicId> topics) =>
        [.. topics.Where(t => session.Scalar("SELECT 1 FROM topics WHERE id = @id AND deleted_at IS NOT NULL", ("@id", t.Value)) is not null)];

    /// <summary>Lists the replicas of all live quorum partitions.</summary>
    public static List<ReplicaSet> List(SqlSession session) => session.Query(
        "SELECT l.replicas FROM partition_leases l JOIN topics t ON t.id = l.topic_id WHERE t.deleted_at IS NULL AND l.replicas IS NOT NULL",
        row => Parse(row.Text(0))!);

    /// <summary>The name of some live quorum topic, or null.</summary>
    public static string? FindAnyTopic(SqlSession session) =>
        session.Query("SELECT name FROM topics WHERE durability = 'quorum' AND deleted_at IS NULL ORDER BY name LIMIT 1", row => row.Text(0))
            .FirstOrDefault();

    public static ReplicaSet? Parse(string? column) => column is null ? null : ReplicaSetText.Parse(column);

    // Partitions that another server has added meanwhile keep their replicas, because they have a revision.
    public static bool Place(SqlSession session, TopicId topic, int partitions, IReadOnlyList<ReplicaSet> replicas)
    {
        long version = ClusterVersion.Raise(session);
        session.ExecuteMany(
            Store, [.. replicas.Index()], ["@topic", "@partition", "@replicas", "@revision", "@version"],
            (placed, values) => Bind(values, new TopicPartition(topic, partitions - replicas.Count + placed.Index), placed.Item, version));
        return true;
    }

    private static void Bind(object?[] values, TopicPartition partition, ReplicaSet replicas, long version) =>
        (values[0], values[1], values[2], values[3], values[4]) =
            (partition.Topic.Value, partition.Partition, ReplicaSetText.Format(replicas), replicas.Revision, version);
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Transactions on <c>staged_offsets</c>: the offsets that unfinished transactions hold. To avoid deadlocks, writers lock the transactional id first,
/// then staged offsets, then committed offsets.
/// </summary>
/// <remarks>
/// As in Kafka, the offset that was sent last wins, whichever commits last. The column <c>turn</c> orders the offsets of one group and partition. A
/// staged offset gets a turn above all others. A plain commit takes the highest turn so far. A commit publishes only offsets whose turn is above the
/// committed one. Servers of older versions stage with turn 0, and such an offset is always published.
/// </remarks>
internal static class StagedOffsetSql
{
    private const string OnePartition = "group_id = @group AND topic_id = @topic AND partition = @partition";

    /// <summary>The highest staged turn of a partition. It needs the parameters of the group, the topic and the partition.</summary>
    public const string HighestTurn = $"coalesce((SELECT max(turn) FROM staged_offsets WHERE {OnePartition}), 0)";

    /// <summary>The condition that a transaction holds an offset for the row of <c>group_offsets</c>.</summary>
    public const string IsPending =
        """
        EXISTS (SELECT 1 FROM staged_offsets s
                 WHERE s.group_id = group_offsets.group_id AND s.topic_id = group_offsets.topic_id AND s.partition = group_offsets.partition)
        """;

    public static bool[] Stage(SqlSession session, string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction)
    {
        ShareGroupSql.RefuseShare(session, group, BrokerErrorCode.GroupNotFound);

        // The lock makes the end of the transaction wait. Otherwise these offsets could arrive after it, and become part of the next one.
        if (!session.LockShared(
            "SELECT 1 FROM transactional_ids WHERE producer_id = @producer AND number = @number AND state = 1",
            ("@producer", transaction.ProducerId), ("@number", transaction.Number)))
        {
            throw new BrokerException(BrokerErrorCode.InvalidTransactionState, "The transaction has ended. Nothing was stored.");
        }
        int[] stored = session.ExecuteMany(
            $"""
            INSERT INTO staged_offsets (producer_id, group_id, topic_id, partition, "offset", leader_epoch, metadata, staged_at, turn)
            SELECT @producer, @group, t.id, @partition, @offset, @epoch, @metadata, @stagedAt, 1 + coalesce((
                   SELECT max(turn) FROM (SELECT turn FROM staged_offsets WHERE {OnePartition}
                                          UNION ALL SELECT turn FROM group_offsets WHERE {OnePartition}) AS taken), 0)
              FROM topics t WHERE t.id = @topic AND t.deleted_at IS NULL AND t.partitions > @partition
            ON CONFLICT (group_id, topic_id, partition, producer_id) DO UPDATE SET
              "offset" = excluded."offset", leader_epoch = excluded.leader_epoch, metadata = excluded.metadata, staged_at = excluded.staged_at,
              turn = excluded.turn
            """,
            offsets, ["@producer", "@group", "@topic", "@partition", "@offset", "@epoch", "@metadata", "@stagedAt"],
            (offset, values) =>
            {
                values[0] = transaction.ProducerId;
                values[1] = group;
                values[2] = offset.Partition.Topic.Value;
                values[3] = offset.Partition.Partition;
                values[4] = offset.Offset;
                values[5] = offset.LeaderEpoch;
                values[6] = OffsetMetadata.Write(session.Dialect, offset.Metadata);
                values[7] = offset.CommittedAt.ToUnixTimeMilliseconds();
            });
        if (session.Scalar("SELECT count(*) FROM staged_offsets WHERE producer_id = @producer", ("@producer", transaction.ProducerId))
            > transaction.OffsetsMax)
        {
            throw new BrokerException(
                BrokerErrorCode.TransactionLimitReached, $"A transaction may commit {transaction.OffsetsMax} offsets. Nothing was stored.");
        }
        return Array.ConvertAll(stored, rows => rows == 1);
    }

    public static List<StagedOffset> List(SqlSession session, string group) => session.Query(
        """
        SELECT t.id, s.topic_id, s.partition FROM staged_offsets s JOIN transactional_ids t ON t.producer_id = s.producer_id
         WHERE s.group_id = @group ORDER BY t.id, s.topic_id, s.partition
        """,
        row => new StagedOffset(row.Text(0), new TopicPartition(new TopicId(row.Guid(1)), row.Int(2))), ("@group", group));

    /// <summary>Commits the staged offsets of a producer, except those of deleted topics and those that a later offset has replaced.</summary>
    public static void Publish(SqlSession session, long producerId, DateTimeOffset now)
    {
        // The lock makes a deletion of the group wait. Otherwise the offsets could return after it.
        List<int> staged = session.Query(
            $"SELECT 1 FROM staged_offsets WHERE producer_id = @producer ORDER BY group_id, topic_id, partition{session.Dialect.LockExclusively}",
            static row => row.Int(0), ("@producer", producerId));
        if (staged.Count == 0)
        {
            return;
        }
        session.Execute(
            """
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, metadata, committed_at, turn)
            SELECT s.group_id, s.topic_id, s.partition, s."offset", s.leader_epoch, s.metadata, coalesce(s.staged_at, @now), s.turn
              FROM staged_offsets s JOIN topics t ON t.id = s.topic_id AND t.deleted_at IS NULL
             WHERE s.producer_id = @producer ORDER BY s.group_id, s.topic_id, s.partition
            ON CONFLICT (group_id, topic_id, partition) DO UPDATE SET
              "offset" = excluded."offset", leader_epoch = excluded.leader_epoch, metadata = excluded.metadata, committed_at = excluded.committed_at,
              turn = excluded.turn, copied = 0
             WHERE excluded.turn = 0 OR excluded.turn > group_offsets.turn
            """,
            ("@producer", producerId), ("@now", now.ToUnixTimeMilliseconds()));
    }

    public static void Drop(SqlSession session, long producerId) =>
        session.Execute("DELETE FROM staged_offsets WHERE producer_id = @producer", ("@producer", producerId));
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Transactions on <c>staged_offsets</c>: the offsets that unfinished transactions hold. To avoid deadlocks, writers lock the transactional id first,
/// then staged offsets, then committed offsets.
/// </summary>
internal static class StagedOffsetSql
{
    public static bool[] Stage(SqlSession session, string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction)
    {
        // The lock makes the end of the transaction wait. Otherwise these offsets could arrive after it, and become part of the next one.
        if (!session.LockShared(
            "SELECT 1 FROM transactional_ids WHERE producer_id = @producer AND number = @number AND state = 1",
            ("@producer", transaction.ProducerId), ("@number", transaction.Number)))
        {
            throw new BrokerException(BrokerErrorCode.InvalidTransactionState, "The transaction has ended. Nothing was stored.");
        }
        int[] stored = session.ExecuteMany(
            """
            INSERT INTO staged_offsets (producer_id, group_id, topic_id, partition, "offset", leader_epoch, metadata)
            SELECT @producer, @group, t.id, @partition, @offset, @epoch, @metadata
              FROM topics t WHERE t.id = @topic AND t.deleted_at IS NULL AND t.partitions > @partition
            ON CONFLICT (group_id, topic_id, partition, producer_id) DO UPDATE SET
              "offset" = excluded."offset", leader_epoch = excluded.leader_epoch, metadata = excluded.metadata
            """,
            offsets, ["@producer", "@group", "@topic", "@partition", "@offset", "@epoch", "@metadata"],
            (offset, values) =>
            {
                values[0] = transaction.ProducerId;
                values[1] = group;
                values[2] = offset.Partition.Topic.Value;
                values[3] = offset.Partition.Partition;
                values[4] = offset.Offset;
                values[5] = offset.LeaderEpoch;
                values[6] = offset.Metadata;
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

    /// <summary>Commits the staged offsets of a producer, except those of deleted topics.</summary>
    public static void Publish(SqlSession session, long producerId, DateTimeOffset now)
    {
        // The lock makes a deletion of the group wait. Otherwise the offsets could return after it.
        List<(string Group, GroupOffset Offset)> staged = session.Query(
            $"""
            SELECT group_id, topic_id, partition, "offset", leader_epoch, metadata FROM staged_offsets WHERE producer_id = @producer
             ORDER BY group_id, topic_id, partition{session.Dialect.LockExclusively}
            """,
            row => (row.Text(0), new GroupOffset(
                new TopicPartition(new TopicId(row.Guid(1)), row.Int(2)), row.Long(3), row.Int(4), row.TextOrNull(5), now)),
            ("@producer", producerId));
        foreach (IGrouping<string, GroupOffset> group in staged.GroupBy(s => s.Group, s => s.Offset, StringComparer.Ordinal))
        {
            GroupSql.Commit(session, group.Key, [.. group]);
        }
    }

    public static void Drop(SqlSession session, long producerId) =>
        session.Execute("DELETE FROM staged_offsets WHERE producer_id = @producer", ("@producer", producerId));
}

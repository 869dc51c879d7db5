using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on the <see cref="WriteGate"/> of leases, and on <c>mirror_promotions</c>.</summary>
internal static class GateSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";

    public static void BeginCopying(SqlSession session, TopicId topic, int fromPartition) => session.Execute(
        $"UPDATE partition_leases SET gate = {(int)WriteGate.Copying} WHERE topic_id = @topic AND partition >= @from",
        ("@topic", topic.Value), ("@from", fromPartition));

    public static WriteGate? Settle(SqlSession session, GateChange change)
    {
        // Changes of settings and promotions wait from here on.
        ClusterVersion.Raise(session);
        TopicPartition key = change.Lease.Partition;
        (string, object?) topic = ("@topic", key.Topic.Value), partition = ("@partition", key.Partition);
        long? promoted = session.Scalar("SELECT promoted_partitions FROM mirrors WHERE topic_id = @topic", topic);
        WriteGate gate = promoted == 0 ? WriteGate.Copying : IsSealed(session, key.Topic) ? WriteGate.Sealed : WriteGate.Open;
        if (session.Execute(
            $"""
            UPDATE partition_leases SET gate = @gate, gate_turn = @turn
             WHERE {OnePartition} AND epoch = @epoch AND holder = @me AND end_offset = @end AND gate_turn < @turn
            """,
            ("@gate", (int)gate), ("@turn", change.Turn), topic, partition, ("@epoch", change.Lease.Epoch), ("@me", change.Holder),
            ("@end", change.EndOffset)) == 0)
        {
            return null;
        }
        if (key.Partition < promoted && session.Execute(
            $"""
            INSERT INTO mirror_promotions (topic_id, partition, "offset", source_epoch, source_offset)
            VALUES (@topic, @partition, @end, coalesce((SELECT max(epoch) FROM mirror_epochs WHERE {OnePartition} AND from_offset < @end), -1), @seen)
            ON CONFLICT (topic_id, partition) DO NOTHING
            """,
            topic, partition, ("@end", change.EndOffset), ("@seen", change.SourceOffset)) == 1)
        {
            // The offsets that a reset or a failback has kept may lie beyond the copy. Their groups would skip the new records.
            session.Execute(
                $"""UPDATE group_offsets SET "offset" = @end, leader_epoch = -1 WHERE {OnePartition} AND "offset" > @end""",
                topic, partition, ("@end", change.EndOffset));
            session.Execute(
                $"""
                UPDATE queue_partitions SET cursor_offset = @end, start_offset = @end, version = version + 1
                 WHERE {OnePartition} AND start_offset > @end
                """,
                topic, partition, ("@end", change.EndOffset));
        }
        return gate;
    }

    // A gate that is sealed has had no append since it was stored. So the two statements need no common snapshot.
    public static Dictionary<int, long>? ReadFinalOffsets(SqlSession session, TopicId topic) => !IsSealed(session, topic) ? null : session.Query(
        $"SELECT partition, end_offset FROM partition_leases WHERE topic_id = @topic AND gate = {(int)WriteGate.Sealed} ORDER BY partition",
        static row => (row.Int(0), row.Long(1)), ("@topic", topic.Value)).ToDictionary();

    private static bool IsSealed(SqlSession session, TopicId topic) => TopicSql.FindConfig(session, topic)?.IsSealed == true;
}

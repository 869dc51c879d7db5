using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions that replace rows of <c>segments</c> by compacted ones.</summary>
internal static class CompactionSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";
    private const string CommittedAt = "coalesce(s.committed_at, o.changed_at)";

    // A timestamp that is negative or in the future does not count.
    private const string WrittenAt = $"CASE WHEN s.max_timestamp >= 0 AND s.max_timestamp <= @now THEN s.max_timestamp ELSE {CommittedAt} END";

    // The first row may start below the offset. Find it by key, to avoid scanning all older rows.
    private const string EndsAboveFrom =
        $"""
        s.topic_id = @topic AND s.partition = @partition AND s.end_offset > @from
        AND s.base_offset >= coalesce((SELECT max(base_offset) FROM segments WHERE {OnePartition} AND base_offset <= @from), 0)
        """;

    private const string SlicesFrom = $"segments s JOIN objects o ON o.id = s.object_id WHERE {EndsAboveFrom}";

    public static CompactionState? ReadState(SqlSession session, TopicPartition partition, long stableOffset, long lagMs)
    {
        (string, object?) topic = ("@topic", partition.Topic.Value);
        (string, object?) number = ("@partition", partition.Partition);
        if (session.Query(
            $"SELECT {session.Dialect.Now}, log_start_offset, compacted_offset, end_offset FROM partition_leases WHERE {OnePartition}",
            row => new CompactionState(
                row.Long(0), row.Long(1), Math.Max(row.Long(1), row.Long(2)), Math.Min(row.Long(3), stableOffset), row.Long(3)),
            topic, number) is not [CompactionState state])
        {
            return null;
        }
        (string, object?) now = ("@now", state.NowMs);
        (string, object?) compacted = ("@from", state.CompactedOffset);
        if (lagMs > 0 && session.Query(
            $"SELECT s.base_offset, {WrittenAt} FROM {SlicesFrom} AND {WrittenAt} > @young ORDER BY s.base_offset LIMIT 1",
            row => (Offset: row.Long(0), At: row.Long(1)), topic, number, compacted, now, ("@young", state.NowMs - lagMs)) is [var young])
        {
            state = state with { CleanableEnd = Math.Min(state.CleanableEnd, young.Offset), YoungWrittenAtMs = young.At };
        }
        state = state.CleanableEnd <= state.CompactedOffset ? state with { CleanableEnd = state.CompactedOffset } : session.Query(
            $"SELECT CAST(coalesce(sum(s.length), 0) AS bigint), min({WrittenAt}), min({CommittedAt}) FROM {SlicesFrom} AND s.base_offset < @end",
            row => state with { DirtyBytes = row.Long(0), DirtyWrittenAtMs = LongOrNull(row, 1), DirtyCommittedAtMs = LongOrNull(row, 2) },
            topic, number, compacted, now, ("@end", state.CleanableEnd))[0];
        return session.Query(
            $"""
            SELECT CAST(coalesce(sum(CASE WHEN end_offset <= @end THEN length ELSE 0 END), 0) AS bigint), min(tombstones_since) FROM segments
             WHERE {OnePartition} AND base_offset < @end AND end_offset > @start AND @start < @end
            """,
            row => state with { CleanBytes = row.Long(0), TombstonesSinceMs = LongOrNull(row, 1) },
            topic, number, ("@start", state.LogStartOffset), ("@end", state.CompactedOffset))[0];
    }

    public static List<CompactionSlice> List(SqlSession session, TopicPartition partition, long fromOffset, int limit) =>
        session.Query(
            $"""
            SELECT {ManifestSql.Columns}, {MergeSql.HasProducerState}, s.tombstones_since
              FROM partition_leases l CROSS JOIN {SlicesFrom} AND l.topic_id = @topic AND l.partition = @partition
             ORDER BY s.base_offset LIMIT @limit
            """,
            static row => new CompactionSlice(ManifestSql.Map(row), row.Int(16) == 1, LongOrNull(row, 17)),
            ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@from", fromOffset), ("@limit", limit));

    /// <exception cref="MergeOutdatedException">The transaction must be rolled back.</exception>
    public static CompactionOutcome Commit(SqlSession session, CompactionCommit commit)
    {
        (string, object?) topic = ("@topic", commit.Partition.Topic.Value);
        (string, object?) number = ("@partition", commit.Partition.Partition);

        // The lease row comes first, as in the commit of an upload. Its lock keeps the lease here until the transaction ends.
        if (session.Execute(
            $"""
            UPDATE partition_leases SET compacted_offset = CASE WHEN compacted_offset < @offset THEN @offset ELSE compacted_offset END
             WHERE {OnePartition} AND epoch = @epoch AND holder = @me
            """,
            topic, number, ("@offset", commit.CompactedOffset), ("@epoch", commit.Epoch), ("@me", commit.Holder)) == 0)
        {
            return CompactionOutcome.Fenced;
        }
        if (commit.Stored is not { Slice: var (slice, replaced) } stored)
        {
            return CompactionOutcome.Committed;
        }
        List<Guid> removed = session.Query(
            $"DELETE FROM segments WHERE {OnePartition} AND base_offset >= @base AND base_offset < @end RETURNING object_id",
            row => row.Guid(0), topic, number, ("@base", slice.BaseOffset), ("@end", slice.EndOffset));
        if (!removed.Order().SequenceEqual(replaced.Select(r => r.ObjectId).Order())
            || !ObjectSql.TryClaim(session, stored.ObjectId, stored.Key, stored.Bytes))
        {
            throw new MergeOutdatedException();
        }
        ManifestSql.Insert(session, stored.ObjectId, MergeLevel.Last, [(slice, replaced.Max(r => r.CommittedAt).ToUnixTimeMilliseconds())]);
        if (stored.TombstonesSinceMs is { } since)
        {
            session.Execute("UPDATE segments SET tombstones_since = @since WHERE object_id = @id", ("@since", since), ("@id", stored.ObjectId));
        }
        ObjectSql.ReleaseUnused(session, removed);
        return CompactionOutcome.Committed;
    }

    private static long? LongOrNull(SqlRow row, int column) => row.IsNull(column) ? null : row.Long(column);
}

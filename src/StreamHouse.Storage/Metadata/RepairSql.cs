using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Transactions that add slices of unknown objects to restored metadata. The table <c>replayed_objects</c> lists those objects until the repair
/// has ended.
/// </summary>
internal static class RepairSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";

    /// <summary>Keeps the milestone from changing until the transaction ends.</summary>
    /// <exception cref="BrokerException">It has changed already.</exception>
    public static void LockMilestone(SqlSession session, long milestone)
    {
        if (!session.LockShared("SELECT 1 FROM cluster WHERE milestone = @milestone", ("@milestone", milestone)))
        {
            throw new BrokerException(
                BrokerErrorCode.StorageFailed,
                "Another server has used the metadata during its repair. "
                + "If that server has repaired it, start again without Broker:AcceptOldMetadata.");
        }
    }

    public static HashSet<Guid> FilterRestored(SqlSession session, IReadOnlyCollection<Guid> ids)
    {
        HashSet<Guid> known = ObjectSql.FilterKnown(session, ids);
        string wanted = session.Dialect.RowsOf("@ids", ("i", session.Dialect.UuidType));
        known.ExceptWith(session.Query(
            $"SELECT id FROM replayed_objects WHERE id IN (SELECT i FROM {wanted} AS wanted)",
            static row => row.Guid(0), ("@ids", SqlJson.Write(known.Select(id => id.ToString("D"))))));
        return known;
    }

    public static bool Adopt(SqlSession session, long milestone, Adoption adoption)
    {
        (PendingObject source, SliceCommit slice) = (adoption.Source, adoption.Slice);
        LockMilestone(session, milestone);
        session.Dialect.LockLeases(session, [slice]);
        if (session.Scalar($"SELECT end_offset FROM partition_leases WHERE {OnePartition}", RangeOf(slice).AsSpan(0, 2)) is not { } end
            || !(slice.BaseOffset < end ? Covers(session, source.ObjectId, slice) : slice.BaseOffset <= Math.Max(end, adoption.LogStartOffset))
            || !ObjectSql.TryClaim(session, source.ObjectId, source.Key, source.Bytes))
        {
            return false;
        }
        session.Execute("INSERT INTO replayed_objects (id) VALUES (@id) ON CONFLICT (id) DO NOTHING", ("@id", source.ObjectId));
        List<Guid> replaced = session.Query(
            $"DELETE FROM segments WHERE {OnePartition} AND base_offset >= @base AND base_offset < @end RETURNING object_id",
            row => row.Guid(0), RangeOf(slice));
        ManifestSql.Insert(session, source.ObjectId, adoption.Level, [(slice, adoption.StoredAt.ToUnixTimeMilliseconds())]);
        CommitSql.InsertEpochs(session, [slice]);
        SliceTransactions? transactions = slice.EndOffset > end ? slice.Transactions : null;
        if (transactions is not null)
        {
            PartitionTransactionSql.InsertAborted(session, [slice]);
        }
        if (slice.EndOffset > end)
        {
            MirrorSql.StopRepaired(session, slice.Partition.Topic);
        }

        // An object does not say which slices complete its producer state. Without a list, the next leader reads back to a complete snapshot.
        // The slice may have been compacted less than the replaced ones, so it counts as dirty.
        end = Math.Max(end, slice.EndOffset);
        session.Execute(
            $"""
            UPDATE partition_leases SET state_slices = NULL, end_offset = @end,
                   log_start_offset = CASE WHEN log_start_offset < @start THEN @start ELSE log_start_offset END,
                   compacted_offset = CASE WHEN compacted_offset > @base THEN @base ELSE compacted_offset END,
                   open_transactions = coalesce(CAST(@open AS text), open_transactions),
                   aborted_end_offset = coalesce(CAST(@abortedEnd AS bigint), aborted_end_offset)
             WHERE {OnePartition}
            """,
            [
                .. RangeOf(slice).AsSpan(0, 3), ("@end", end), ("@start", Math.Min(adoption.LogStartOffset, end)),
                ("@open", transactions is null ? null : PartitionTransactionSql.Format(transactions.Open)),
                ("@abortedEnd", transactions?.AbortedEndOffset),
            ]);
        ObjectSql.ReleaseUnused(session, replaced);
        return true;
    }

    // A slice fits if it covers whole rows of other objects. A row with a higher epoch was written after an earlier restore, and has other records.
    // A row with fewer records was compacted later.
    private static bool Covers(SqlSession session, Guid objectId, SliceCommit slice) =>
        session.Query(
            $"""
            SELECT base_offset, end_offset, epoch, object_id, records FROM segments
             WHERE {OnePartition} AND base_offset < @end AND end_offset > @base
               AND base_offset >= coalesce((SELECT max(base_offset) FROM segments WHERE {OnePartition} AND base_offset <= @base), 0)
            """,
            row => (
                IsCovered: row.Long(0) >= slice.BaseOffset && row.Long(1) <= slice.EndOffset && row.Long(2) <= slice.Epoch && row.Guid(3) != objectId,
                Removed: row.Long(1) - row.Long(0) - row.Long(4)),
            RangeOf(slice)) is { Count: > 0 } rows
        && rows.TrueForAll(r => r.IsCovered) && rows.Sum(r => r.Removed) <= slice.EndOffset - slice.BaseOffset - slice.Records;

    private static (string, object?)[] RangeOf(SliceCommit slice) =>
        [("@topic", slice.Partition.Topic.Value), ("@partition", slice.Partition.Partition), ("@base", slice.BaseOffset), ("@end", slice.EndOffset)];
}

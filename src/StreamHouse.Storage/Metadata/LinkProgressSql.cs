using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Transactions on <c>link_reports</c>, <c>mirror_epochs</c> and <c>tombstone_fences</c>. Only the holder of a lease writes its rows.
/// </summary>
internal static class LinkProgressSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";
    private const string Held = $"FROM partition_leases WHERE {OnePartition} AND epoch = @epoch AND holder = @me";

    public static LinkProgress Read(SqlSession session, TopicId? topic)
    {
        return new LinkProgress(
            Query(
                """lease_epoch, link, state, "offset", source_offset, complete_at, reported_at, problem FROM link_reports""",
                static row => new LinkReport(
                    new HeldLease(Key(row), row.Long(2)), row.Text(3), Enum.Parse<Client.MirroringState>(row.Text(4)),
                    row.Long(5), row.Long(6), Time(row, 7),
                    Time(row, 8), row.TextOrNull(9))),
            Query("epoch, from_offset FROM mirror_epochs", static row => new SourceEpoch(Key(row), row.Int(2), row.Long(3))),
            Query(
                "\"offset\", source_epoch, source_offset FROM mirror_promotions",
                static row => new PromotedPartition(Key(row), row.Long(2), row.Int(3), row.Long(4))),
            Query(
                "\"offset\", candidate, candidate_at FROM tombstone_fences",
                static row => new TombstoneFence(new HeldLease(Key(row), 0), row.Long(2), row.Long(3), Time(row, 4))));

        List<T> Query<T>(string columns, Func<SqlRow, T> map) => topic is { } one
            ? session.Query($"SELECT topic_id, partition, {columns} WHERE topic_id = @topic ORDER BY 1, 2", map, ("@topic", one.Value))
            : session.Query($"SELECT topic_id, partition, {columns} ORDER BY 1, 2", map);
    }

    public static bool StoreEpoch(SqlSession session, Guid holder, HeldLease lease, int epoch, long fromOffset)
    {
        (string, object?) topic = ("@topic", lease.Partition.Topic.Value), partition = ("@partition", lease.Partition.Partition);
        if (!session.LockShared($"SELECT 1 {Held}", topic, partition, ("@epoch", lease.Epoch), ("@me", holder)))
        {
            return false;
        }

        // No later leader begins below the end of the manifest, so one epoch from before it is enough.
        session.Execute(
            $"""
            DELETE FROM mirror_epochs WHERE {OnePartition} AND epoch < (
                SELECT max(epoch) FROM mirror_epochs WHERE {OnePartition} AND from_offset < (SELECT end_offset FROM partition_leases WHERE {OnePartition}))
            """,
            topic, partition);
        session.Execute(
            """
            INSERT INTO mirror_epochs (topic_id, partition, epoch, from_offset) VALUES (@topic, @partition, @source, @from)
            ON CONFLICT (topic_id, partition, epoch) DO UPDATE SET from_offset = excluded.from_offset
            """,
            topic, partition, ("@source", epoch), ("@from", fromOffset));
        return true;
    }

    public static bool Store(SqlSession session, Guid holder, IReadOnlyList<LinkReport> reports, IReadOnlyList<TombstoneFence> fences)
    {
        session.ExecuteMany(
            $"""
            INSERT INTO link_reports (topic_id, partition, lease_epoch, link, state, "offset", source_offset, complete_at, reported_at, problem)
            SELECT topic_id, partition, epoch, @link, @state, @offset, @source, @complete, @reported, @problem {Held}
            ON CONFLICT (topic_id, partition, link) DO UPDATE SET
              lease_epoch = excluded.lease_epoch, state = excluded.state, "offset" = excluded."offset", source_offset = excluded.source_offset,
              complete_at = excluded.complete_at, reported_at = excluded.reported_at, problem = excluded.problem
            """,
            [.. reports.OrderBy(r => r.Lease.Partition, TopicPartition.KeyOrder).ThenBy(r => r.Link, StringComparer.Ordinal)],
            ["@topic", "@partition", "@epoch", "@me", "@link", "@state", "@offset", "@source", "@complete", "@reported", "@problem"],
            (report, values) =>
            {
                Bind(values, report.Lease, holder);
                (values[4], values[5], values[6], values[7]) = (report.Link, report.State.ToString(), report.Offset, report.SourceOffset);
                (values[8], values[9]) = (report.CompleteAt.ToUnixTimeMilliseconds(), report.ReportedAt.ToUnixTimeMilliseconds());
                values[10] = report.Problem;
            });
        session.ExecuteMany(
            $"""
            INSERT INTO tombstone_fences (topic_id, partition, "offset", candidate, candidate_at)
            SELECT topic_id, partition, @offset, @candidate, @at {Held}
            ON CONFLICT (topic_id, partition) DO UPDATE SET
              "offset" = excluded."offset", candidate = excluded.candidate, candidate_at = excluded.candidate_at
            """,
            [.. fences.OrderBy(f => f.Lease.Partition, TopicPartition.KeyOrder)],
            ["@topic", "@partition", "@epoch", "@me", "@offset", "@candidate", "@at"],
            (fence, values) =>
            {
                Bind(values, fence.Lease, holder);
                (values[4], values[5], values[6]) = (fence.Offset, fence.Candidate, fence.CandidateAt.ToUnixTimeMilliseconds());
            });
        return true;
    }

    private static void Bind(object?[] values, HeldLease lease, Guid holder) =>
        (values[0], values[1], values[2], values[3]) = (lease.Partition.Topic.Value, lease.Partition.Partition, lease.Epoch, holder);

    private static TopicPartition Key(SqlRow row) => new(new TopicId(row.Guid(0)), row.Int(1));

    private static DateTimeOffset Time(SqlRow row, int column) => DateTimeOffset.FromUnixTimeMilliseconds(row.Long(column));
}

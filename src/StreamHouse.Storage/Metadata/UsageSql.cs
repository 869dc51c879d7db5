using System.Globalization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>The transactions of <see cref="IUsageStore"/>.</summary>
internal static class UsageSql
{
    private const long HourMs = 3_600_000;

    public static bool Add(SqlSession session, UsageReport report)
    {
        long hour = Now(session) / HourMs;
        if (session.Execute(
            """
            INSERT INTO usage_reports (reporter, number, hour) VALUES (@reporter, @number, @hour)
            ON CONFLICT (reporter) DO UPDATE SET number = excluded.number, hour = excluded.hour WHERE usage_reports.number < excluded.number
            """,
            ("@reporter", report.Reporter), ("@number", report.Number), ("@hour", hour)) == 0)
        {
            return false;
        }
        IEnumerable<string> rows = report.Topics.Select(static t => string.Create(
            CultureInfo.InvariantCulture, $"[\"{t.Key}\",{t.Value.Puts},{t.Value.Gets},{t.Value.CrossZoneBytes}]"));
        string reported = session.Dialect.RowsOf(
            "@rows", ("t", session.Dialect.UuidType), ("p", "double precision"), ("g", "double precision"), ("z", "bigint"));

        // All processes lock the rows in the same order, to avoid deadlocks.
        session.Execute(
            $"""
            INSERT INTO topic_usage (hour, topic_id, puts, gets, cross_zone_bytes)
            SELECT @hour, u.t, u.p, u.g, u.z FROM {reported} AS u ORDER BY u.t
            ON CONFLICT (hour, topic_id) DO UPDATE SET puts = topic_usage.puts + excluded.puts, gets = topic_usage.gets + excluded.gets,
                cross_zone_bytes = topic_usage.cross_zone_bytes + excluded.cross_zone_bytes
            """,
            ("@hour", hour), ("@rows", $"[{string.Join(',', rows)}]"));
        DeleteBefore(session, hour - IServerInfo.CostHoursMax);
        return true;
    }

    /// <summary>Removes the hours that no cost report can ask for. Idle servers add no usage, so they would keep them.</summary>
    public static void Prune(SqlSession session)
    {
        long oldest = (Now(session) / HourMs) - IServerInfo.CostHoursMax;
        if (session.Scalar("SELECT 1 FROM topic_usage WHERE hour < @oldest LIMIT 1", ("@oldest", oldest)) is not null)
        {
            DeleteBefore(session, oldest);
        }
    }

    public static UsagePeriod Read(SqlSession session, string? agentGroup, int hours)
    {
        long now = Now(session);
        long first = (now / HourMs) - hours;
        long began = session.Scalar("SELECT applied_at FROM schema_version WHERE version = @version", ("@version", Migrations.WithUsage)) ?? 0;
        List<(string, TopicUsage)> topics = session.Query(
            """
            SELECT t.name, coalesce(sum(u.puts), 0), coalesce(sum(u.gets), 0), CAST(coalesce(sum(u.crossed), 0) AS bigint)
              FROM topics t
              LEFT JOIN (SELECT topic_id, sum(puts) AS puts, sum(gets) AS gets, sum(cross_zone_bytes) AS crossed
                           FROM topic_usage WHERE hour >= @first GROUP BY topic_id) AS u ON u.topic_id = t.id
             WHERE (@all = 1 OR coalesce(t.agent_group, '') = @group) AND (t.deleted_at IS NULL OR u.topic_id IS NOT NULL)
             GROUP BY t.name ORDER BY t.name
            """,
            static row => (row.Text(0), new TopicUsage(row.Double(1), row.Double(2), row.Long(3))),
            ("@first", first), ("@all", agentGroup is null ? 1 : 0), ("@group", agentGroup ?? ""));
        long from = Math.Clamp(began, first * HourMs, now);
        return new UsagePeriod(DateTimeOffset.FromUnixTimeMilliseconds(from), DateTimeOffset.FromUnixTimeMilliseconds(now), topics);
    }

    // Clients can commit any offset. A negative one means that there is none, and subtracting it could overflow.
    public static (IReadOnlyList<CommittedOffset> Offsets, long Total) ListLagging(SqlSession session, Guid holder, int limit)
    {
        List<(CommittedOffset Offset, long Total)> rows = session.Query(
            """
            SELECT g.group_id, g.topic_id, g.partition, g."offset", count(*) OVER ()
              FROM group_offsets g JOIN partition_leases l ON l.topic_id = g.topic_id AND l.partition = g.partition
             WHERE l.holder = @holder AND g."offset" >= 0
             ORDER BY l.end_offset - CASE WHEN g."offset" > l.log_start_offset THEN g."offset" ELSE l.log_start_offset END DESC,
                   g.group_id, g.topic_id, g.partition
             LIMIT @limit
            """,
            static row => (new CommittedOffset(row.Text(0), new TopicPartition(new TopicId(row.Guid(1)), row.Int(2)), row.Long(3)), row.Long(4)),
            ("@holder", holder), ("@limit", limit));
        return (rows.ConvertAll(static r => r.Offset), rows.Count == 0 ? 0 : rows[0].Total);
    }

    private static void DeleteBefore(SqlSession session, long hour)
    {
        // Add locks its reporter's row before the usage. The same order avoids deadlocks.
        session.Execute("DELETE FROM usage_reports WHERE hour < @oldest", ("@oldest", hour));
        session.Execute("DELETE FROM topic_usage WHERE hour < @oldest", ("@oldest", hour));
    }

    private static long Now(SqlSession session) => session.Scalar($"SELECT {session.Dialect.Now}")!.Value;
}

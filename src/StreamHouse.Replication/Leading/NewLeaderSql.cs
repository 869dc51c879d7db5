using System.Globalization;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>The first transaction of each leader. A leader whose clock is set back repeats a part of it.</summary>
internal static class NewLeaderSql
{
    /// <summary>No reservation and no lease of a take-over or of maintenance outlasts a change of the clock by more.</summary>
    private const long HoldMillisecondsMax = 30_000;

    public static bool Run(SqlSession session, NodeOptions options)
    {
        // This always changes a row, so that no recording of an earlier leader fits any more.
        session.Execute("UPDATE raft_cluster SET leaderships = leaderships + 1");

        // An older program leaves a newer schema alone. Migrations only add, so its statements still work.
        if (session.Scalar("SELECT max(version) FROM schema_version") < options.Schema)
        {
            options.Migrate(session);
        }
        ResetClocks(session);
        return true;
    }

    /// <summary>Whether a session has times that lie far in the future. It would then not expire, or not end the sessions of the dead.</summary>
    public static bool IsClockSetBack(SqlSession session) => session.Query(
        $"""
        SELECT steady_since - {session.Dialect.Now}, expires_at - {session.Dialect.Now}, shared_settings FROM sessions
         WHERE expires_at IS NOT NULL AND max(steady_since, expires_at) > {session.Dialect.Now} + @hold
        """,
        static r => ReadLife(r.Text(2)) is { } life && Math.Max(r.Long(0), r.Long(1) - life.TotalMilliseconds) > HoldMillisecondsMax,
        ("@hold", HoldMillisecondsMax)).Contains(true);

    /// <summary>The stored times come from another clock, which may be hours ahead or behind.</summary>
    public static bool ResetClocks(SqlSession session)
    {
        string now = session.Dialect.Now;
        foreach ((Guid incarnation, string settings) in session.Query("SELECT incarnation, shared_settings FROM sessions", r => (r.Guid(0), r.Text(1))))
        {
            if (ReadLife(settings) is { } life)
            {
                session.Execute(
                    $"UPDATE sessions SET expires_at = {now} + @life, steady_since = {now} WHERE incarnation = @incarnation",
                    ("@life", (long)life.TotalMilliseconds), ("@incarnation", incarnation));
            }
        }
        foreach ((string table, string column) in
            (ReadOnlySpan<(string, string)>)[("partition_leases", "reserved_until"), ("maintenance", "expires_at"), ("cluster", "taker_until")])
        {
            session.Execute($"UPDATE {table} SET {column} = {now} + @hold WHERE {column} > {now} + @hold", ("@hold", HoldMillisecondsMax));
        }
        if (session.Scalar("SELECT max(version) FROM schema_version") >= Migrations.WithCheckpoints)
        {
            HoldSql.FollowClock(session);
        }
        return true;
    }

    private static TimeSpan? ReadLife(string settings) =>
        TimeSpan.TryParse(SqlJson.Read(settings).GetValueOrDefault("Cluster:SessionTimeToLive"), CultureInfo.InvariantCulture, out TimeSpan life)
            ? life : null;
}

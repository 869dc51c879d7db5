using System.Globalization;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>The first transaction of each leader.</summary>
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

    // The stored times come from another leader's clock, which may be hours ahead or behind.
    private static void ResetClocks(SqlSession session)
    {
        string now = session.Dialect.Now;
        foreach ((Guid incarnation, string settings) in session.Query("SELECT incarnation, shared_settings FROM sessions", r => (r.Guid(0), r.Text(1))))
        {
            if (TimeSpan.TryParse(SqlJson.Read(settings).GetValueOrDefault("Cluster:SessionTimeToLive"), CultureInfo.InvariantCulture, out TimeSpan life))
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
    }
}

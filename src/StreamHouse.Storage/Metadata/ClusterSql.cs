namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>cluster</c>, <c>maintenance</c> and <c>producer_ids</c>.</summary>
internal static class ClusterSql
{
    public static (Guid ClusterId, bool Created) GetOrCreate(SqlSession session, Guid candidate)
    {
        int created = session.Execute(
            $"INSERT INTO cluster (only_row, id, created_at) VALUES (1, @id, {session.Dialect.Now}) ON CONFLICT (only_row) DO NOTHING",
            ("@id", candidate));
        OwnerSql.FillIdentity(session, isNew: created == 1);
        return (session.Query("SELECT id FROM cluster", row => row.Guid(0))[0], created == 1);
    }

    // Increment a counter, because an unchanged row might not be written.
    public static int Check(SqlSession session) => session.Execute("UPDATE cluster SET checks = checks + 1");

    public static bool HoldMaintenance(SqlSession session, Guid me, TimeSpan timeToLive) => session.Execute(
        $"""
        UPDATE maintenance SET holder = @me, expires_at = {session.Dialect.Now} + @ttl
         WHERE EXISTS (SELECT 1 FROM sessions WHERE incarnation = @me)
           AND (holder = @me OR expires_at <= {session.Dialect.Now} OR NOT EXISTS (SELECT 1 FROM sessions WHERE incarnation = maintenance.holder))
        """,
        ("@me", me), ("@ttl", (long)timeToLive.TotalMilliseconds)) == 1;

    public static long ReadMilestone(SqlSession session) => session.Scalar("SELECT milestone FROM cluster") ?? 0;

    public static long RaiseMilestone(SqlSession session) =>
        session.Scalar("UPDATE cluster SET milestone = milestone + 1, quiet_since = NULL RETURNING milestone")!.Value;

    public static bool AdvancePast(SqlSession session, long milestone)
    {
        long version = ClusterVersion.Raise(session);
        session.Execute("UPDATE cluster SET milestone = @milestone WHERE milestone < @milestone", ("@milestone", milestone));
        session.Execute("UPDATE partition_leases SET epoch = epoch + 1000000, changed = @version", ("@version", version));
        session.Execute("UPDATE producer_ids SET next_id = next_id + 1000000000");
        session.Execute("UPDATE group_ids SET next_id = next_id + 1000000000");
        RegistrySql.SkipIds(session, eras: 1);
        return true;
    }

    public static long AllocateProducerIds(SqlSession session, int count) =>
        session.Scalar("UPDATE producer_ids SET next_id = next_id + @count RETURNING next_id", ("@count", count))!.Value - count;
}

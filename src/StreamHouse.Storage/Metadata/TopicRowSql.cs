namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Removes the rows of deleted topics. Each write that adds such a row must check in its transaction that the topic, or its lease, still exists.
/// </summary>
internal static class TopicRowSql
{
    /// <summary>The tables whose rows go with the leases of their topic.</summary>
    public static readonly string[] Tables =
        ["leader_epochs", "aborted_transactions", "group_offsets", SplitSql.Table, .. MirrorSql.Tables, "queue_partitions", "queue_pages"];

    private const long LateMaxMs = 3_600_000;

    public static void Forget(SqlSession session, Guid topic)
    {
        foreach (string table in Tables)
        {
            session.Execute($"DELETE FROM {table} WHERE topic_id = @id", ("@id", topic));
        }
    }

    /// <summary>In PostgreSQL, a write that has checked its topic before the deletion can commit after <see cref="Forget"/>.</summary>
    public static void ForgetLate(SqlSession session)
    {
        string recent =
            $"""
            SELECT t.id FROM topics t WHERE t.deleted_at > {session.Dialect.Now} - {LateMaxMs}
               AND NOT EXISTS (SELECT 1 FROM partition_leases l WHERE l.topic_id = t.id)
            """;
        if (session.Scalar($"SELECT 1 WHERE EXISTS ({recent})") is null)
        {
            return;
        }
        foreach (string table in Tables)
        {
            session.Execute($"DELETE FROM {table} WHERE topic_id IN ({recent})");
        }
    }
}

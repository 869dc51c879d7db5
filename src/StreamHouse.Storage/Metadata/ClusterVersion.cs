namespace StreamHouse.Storage.Metadata;

/// <summary>
/// The cluster's version. Every transaction that changes topics, sessions, settings or the holder of a lease raises it first. This locks its row until the
/// commit, so such transactions take effect one after the other, in the order of their versions. A process that has read a version has seen every change
/// up to it.
/// </summary>
internal static class ClusterVersion
{
    /// <summary>Raises the version, and waits for concurrent changes. Must be the first statement of the transaction that locks a row.</summary>
    public static long Raise(SqlSession session) => session.Scalar("UPDATE membership SET version = version + 1 RETURNING version")!.Value;

    public static long Read(SqlSession session) => session.Scalar("SELECT version FROM membership")!.Value;

    /// <summary>The condition for rows that have changed after <c>@since</c>. Without the upper bound, SQLite prefers a scan to the index.</summary>
    public static string IsNewer(string column) => $"{column} > @since AND {column} < 9223372036854775807";
}

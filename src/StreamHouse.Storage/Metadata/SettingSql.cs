namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>cluster_settings</c>.</summary>
internal static class SettingSql
{
    public static Dictionary<string, string> Read(SqlSession session) =>
        session.Query("SELECT name, value FROM cluster_settings", row => KeyValuePair.Create(row.Text(0), row.Text(1))).ToDictionary(StringComparer.Ordinal);

    public static int Change(SqlSession session, IReadOnlyDictionary<string, string?> changes)
    {
        long version = ClusterVersion.Raise(session);
        foreach ((string name, string? value) in changes)
        {
            session.Execute("DELETE FROM cluster_settings WHERE name = @name", ("@name", name));
            if (value is not null)
            {
                session.Execute("INSERT INTO cluster_settings (name, value) VALUES (@name, @value)", ("@name", name), ("@value", value));
            }
            BalanceSql.FollowSetting(session, name, value, version);
        }
        return changes.Count;
    }
}

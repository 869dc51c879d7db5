using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata;

/// <summary>This release opens the data of all earlier ones, but runs only beside servers of 0.6.0 and later.</summary>
internal static class OldReleases
{
    /// <summary>Says what to do about a server of a release before 0.6.0.</summary>
    public static string Explain(string server) =>
        $"Server '{server}' last ran a release before 0.6.0, which cannot run beside this one. Upgrade through 0.6.0, or stop all servers first.";

    /// <summary>Migrates a database, unless such a server has a live session in it. Release 0.6.0 could not open it afterwards.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/> names that server.</exception>
    public static int MigrateWithoutThem(SqlSession session)
    {
        int version = Migrations.LockAndReadVersion(session);
        string isOld = version < Migrations.WithQueues ? "1 = 1" : "knows_queues = 0";
        string query = $"SELECT agent_id FROM sessions WHERE {isOld} AND expires_at > {session.Dialect.Now} ORDER BY agent_id";
        return version > 0 && session.Query(query, static row => row.Text(0)) is [string server, ..]
            ? throw new BrokerException(BrokerErrorCode.InvalidConfig, $"{Explain(server)} A killed server counts until its session expires.")
            : Migrations.Apply(session);
    }
}

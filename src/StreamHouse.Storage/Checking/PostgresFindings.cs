using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Storage.Checking;

/// <summary>Reads what a server needs of PostgreSQL. It writes nothing.</summary>
internal static class PostgresFindings
{
    public static IEnumerable<StoreFinding> Read(PostgresConnection connection, DatabaseUrl url, PostgresOptions options)
    {
        string via = connection.Pooled is null ? "" : " through a pooler";
        yield return new(
            "connection", StoreVerdict.Holds, $"The primary of {url} accepts the user{via}. Its version is {Setting("server_version")}.");
        yield return ReadRights(connection);
        yield return (Setting("fsync"), Setting("synchronous_commit")) switch
        {
            ("off", _) => new("durability", StoreVerdict.Warning, "fsync is off, so a power failure can lose acknowledged records.", "Set fsync=on."),
            (_, "off") => new(
                "durability", StoreVerdict.Warning, "synchronous_commit is off, so a crash can lose acknowledged records.",
                "Remove it from DATABASE_URL."),
            _ => new("durability", StoreVerdict.Holds, "Commits wait for the disk."),
        };
        yield return (connection.ReplicatesSynchronously(), ReplicationWatch.FindStandby(connection, url.Hosts.Count)) switch
        {
            (true, _) => new("replication", StoreVerdict.Holds, "Commits wait for a standby."),
            (false, null) => new("replication", StoreVerdict.Holds, "DATABASE_URL names one host, which has no standby."),
            (false, var standby) => new(
                "replication", options.AllowLossyFailover ? StoreVerdict.Warning : StoreVerdict.Fails,
                $"{standby}, but commits wait for no standby. A failover can lose acknowledged records.",
                ReplicationWatch.Advice),
        };
        yield return connection.History is { Installation: not 0, Timeline: not 0 }
            ? new("history", StoreVerdict.Holds, "The server can recognize a failover, and another installation.")
            : new(
                "history", StoreVerdict.Warning,
                "The database refuses pg_control_system() or pg_current_wal_lsn(). The server may miss a failover, or another installation.",
                "Name only the writer's endpoint in DATABASE_URL, and stop all servers before a restore.");
        yield return Setting("server_encoding") is var encoding && encoding is "UTF8" or "SQL_ASCII"
            ? new("encoding", StoreVerdict.Holds, "The database stores all characters.")
            : new("encoding", StoreVerdict.Warning, $"{encoding} lacks characters that names of groups and users may have.",
                "Create the database with UTF8.");
        yield return ReadRoom(connection);

        string Setting(string name) =>
            connection.Query(session => session.Query("SELECT current_setting(@name)", row => row.Text(0), ("@name", name))[0]);
    }

    private static StoreFinding ReadRights(PostgresConnection connection)
    {
        const string Name = "rights";
        return connection.Query<StoreFinding>(session =>
            Holds(session, "current_setting('transaction_read_only') = 'on'")
                ? new(Name, StoreVerdict.Fails, "The database is read-only.", "Turn default_transaction_read_only off.") { IsTransient = true }
            : Holds(session, "current_schema() IS NULL")
                ? new(Name, StoreVerdict.Fails, "The user has no schema for the tables.", "Create one, or correct search_path in DATABASE_URL.")
            : Holds(session, "NOT has_schema_privilege(current_schema(), 'CREATE')")
                ? new(Name, StoreVerdict.Fails, "The user cannot create tables.", "Make it the database's owner, or GRANT CREATE ON SCHEMA public.")
            : PostgresRights.Require(session)
                && Holds(session, "NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = to_regclass('cluster'))")
                ? new(Name, StoreVerdict.Warning, "The user does not own the tables, so it cannot upgrade them.", "Make it their owner.")
            : new(Name, StoreVerdict.Holds, "The user can create, read and change the tables."));
    }

    private static StoreFinding ReadRoom(PostgresConnection connection)
    {
        const string Name = "connections";
        if (connection.Pooled is not null)
        {
            return new(Name, StoreVerdict.Holds, "The pooler limits the connections. Its max_client_conn must allow for those of all servers.");
        }

        // The check's own connection ends with it.
        ConnectionRoom room = connection.MeasureRoom();
        int free = Math.Max(0, room.Free + 1);
        string detail = $"{free} of {room.Limit} connections are free. Each server needs {ConnectionBudget.Guaranteed}.";
        return free < ConnectionBudget.Guaranteed || room.IsScarce
            ? new(Name, StoreVerdict.Warning, detail, "Raise max_connections or the user's limit, or use PgBouncer.")
            : new(Name, StoreVerdict.Holds, detail);
    }

    private static bool Holds(SqlSession session, string condition) => session.Scalar($"SELECT 1 WHERE {condition}") is not null;
}

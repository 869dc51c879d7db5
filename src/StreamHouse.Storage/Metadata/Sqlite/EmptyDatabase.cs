using Microsoft.Data.Sqlite;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>A database in memory with the current schema and no rows. A copy of it is much faster than the migrations. Thread-safe.</summary>
internal sealed class EmptyDatabase : IDisposable
{
    private static readonly Lazy<EmptyDatabase> Instance = new(static () => new());

    private readonly Lock _gate = new();
    private readonly SqliteConnection _original = SqliteConnections.ConnectInMemory();
    private readonly SqlSession _session;

    private EmptyDatabase()
    {
        _session = new SqlSession(_original, new SqliteDialect(":memory:", TimeProvider.System));
        new SqlTransactions(_session).Write(Migrations.Apply);
    }

    /// <summary>The one database of this process. Its first use runs the migrations.</summary>
    public static EmptyDatabase Shared => Instance.Value;

    /// <summary>Returns a new database in memory, which runs on its callers' threads.</summary>
    public ISqlExecutor Copy(TimeProvider clock)
    {
        SqliteConnection copy = SqliteConnections.ConnectInMemory();
        CopyTo(copy);
        SqlSession session = new(copy, new SqliteDialect(":memory:", clock));

        // The usage report takes this time for the beginning of the cluster.
        session.Execute($"UPDATE schema_version SET applied_at = {session.Dialect.Now}");
        return new InlineSqlExecutor(session);
    }

    public void CopyTo(SqliteConnection target)
    {
        lock (_gate)
        {
            _original.BackupDatabase(target);
        }
    }

    public void Dispose() => _session.Dispose();
}

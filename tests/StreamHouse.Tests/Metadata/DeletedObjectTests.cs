using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using SQLitePCL;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>The rows of deleted objects stay for a month, and a busy fleet has many. The collector must not read them every minute.</summary>
public sealed class DeletedObjectTests
{
    private const int Deleted = 5000;
    private const int Live = 1000;

    [Fact]
    public void SQLite_does_not_read_the_deleted_objects()
    {
        SqliteNative.EnsureInitialized();
        using SqliteConnection connection = new("Data Source=:memory:;Pooling=False");
        connection.Open();
        using SqlSession session = new(connection, new SqliteDialect("memory", TimeProvider.System));
        Migrations.Apply(session);
        AddObjects(session);
        int instructions = 0;
        raw.sqlite3_progress_handler(connection.Handle, 1, _ => Count(), null);

        Collect(session);

        instructions.ShouldBeInRange(1, 1000);

        int Count()
        {
            instructions++;
            return 0; // continue
        }
    }

    [Fact]
    [Full]
    public async Task PostgreSQL_does_not_read_the_deleted_objects()
    {
        const string RowsRead = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'objects'";
        string database = await PostgresServer.CreateDatabaseAsync();
        CancellationToken ct = TestContext.Current.CancellationToken;
        PostgresOptions options = new() { Url = database };
        await (await SqlMetadataStore.OpenPostgresAsync(options, NullLogger<SqlMetadataStore>.Instance, ct)).DisposeAsync();
        await using NpgsqlConnection connection = new(database);
        await connection.OpenAsync(ct);
        using SqlSession session = new(connection, new PostgresDialect("test"));
        AddObjects(session);
        session.ExecuteOnce("VACUUM ANALYZE objects");
        session.ExecuteOnce("BEGIN"); // The server counts per transaction.
        long before = session.Scalar(RowsRead)!.Value;

        Collect(session);

        (session.Scalar(RowsRead)!.Value - before).ShouldBeLessThan(100);
    }

    private static void AddObjects(SqlSession session)
    {
        Add(Deleted, $"'pending_delete', {session.Dialect.Now}, {session.Dialect.Now}");
        Add(Live, $"'live', {session.Dialect.Now}, NULL");

        void Add(int count, string state) => session.ExecuteMany(
            $"INSERT INTO objects (id, key, bytes, state, changed_at, deleted_at) VALUES (@id, 'key', 1, {state})",
            [.. Enumerable.Range(0, count).Select(_ => Guid.NewGuid())], ["@id"], static (Guid id, object?[] values) => values[0] = id);
    }

    // What the collector does in each pass.
    private static void Collect(SqlSession session)
    {
        ObjectSql.ListPending(session, TimeSpan.Zero, 1000).ShouldBeEmpty();
        ObjectSql.Forget(session, TimeSpan.FromDays(30)).ShouldBe(0);
        ObjectSql.CountPending(session).ShouldBe(0);
    }
}

using System.Security.Cryptography;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>A checkpoint in a temporary SQLite database, upgraded to the current schema. For one caller at a time.</summary>
internal sealed class CheckpointDatabase : IDisposable
{
    private CheckpointDatabase(TimeProvider clock) => Session = SqliteConnections.OpenTemporary(clock);

    public SqlSession Session { get; }

    /// <summary>The database as an engine uses it.</summary>
    public SqlMetadataStore Store => field ??= new SqlMetadataStore(new InlineSqlExecutor(Session));

    /// <summary>The live topics, without those that only hold the leases of coordinators.</summary>
    public static List<TopicDescription> ListTopics(SqlSession session) => TopicSql.List(session).FindAll(topic => !topic.IsHidden);

    /// <summary>Refuses a newer schema and a wrong key.</summary>
    public static void RequireReadable(CheckpointContents contents, RecoveryKey? key)
    {
        string? problem =
            contents.Schema > Migrations.Current
                ? $"The checkpoint has schema version {contents.Schema}, but this program only knows up to {Migrations.Current}. Upgrade it."
            : key is not null && contents.KeyId is { } id && id != key.Id
                ? "The users of this checkpoint were encrypted with another key. Pass that key, or --without-users instead of a key."
            : null;
        if (problem is not null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, problem);
        }
    }

    /// <summary>Loads a whole checkpoint. Without their key, it lacks encrypted users.</summary>
    public static Task<CheckpointDatabase> LoadAsync(
        CheckpointFiles files, CheckpointIndex index, RecoveryKey? key, TimeProvider clock, CancellationToken ct) =>
        LoadAsync(index.Contents, files.ReadPartsAsync(index, ct), key, static page => page.ReadRows(), clock);

    /// <summary>Loads the rows that <paramref name="select"/> returns for each page.</summary>
    public static async Task<CheckpointDatabase> LoadAsync(
        CheckpointContents contents, IAsyncEnumerable<byte[]> parts, RecoveryKey? key, Func<RowPage, IEnumerable<object?[]>> select, TimeProvider clock)
    {
        RequireReadable(contents, key);
        CheckpointDatabase database = new(clock);
        try
        {
            database.CreateTables(contents.Schema);
            await foreach (byte[] part in parts)
            {
                database.Write(_ => database.Insert(part, key, select));
            }
            database.Write(session => Migrations.Apply(session));
            Invariant.Check(Migrations.ReadVersion(database.Session) == Migrations.Current, "A loaded checkpoint has the current schema.");
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    public void Write(Action<SqlSession> work) => new SqlTransactions(Session).Write(session =>
    {
        work(session);
        return true;
    });

    /// <summary>Checks that the slices of each live partition cover its log, and that their objects have rows.</summary>
    public void RequireNoGaps()
    {
        List<string> broken = Session.Query(
            """
            SELECT t.name || '/' || l.partition FROM partition_leases l JOIN topics t ON t.id = l.topic_id AND t.deleted_at IS NULL
             WHERE l.end_offset - l.log_start_offset <> (
                SELECT coalesce(sum(s.end_offset - max(s.base_offset, l.log_start_offset)), 0) FROM segments s JOIN objects o ON o.id = s.object_id
                 WHERE s.topic_id = l.topic_id AND s.partition = l.partition AND s.end_offset > l.log_start_offset)
             LIMIT 1
            """,
            static row => row.Text(0));
        if (broken is [string partition])
        {
            throw new BrokerException(BrokerErrorCode.DataDamaged, $"The checkpoint's manifest of {partition} has a gap.");
        }
    }

    public void Dispose() => Session.Dispose();

    private void CreateTables(int schema)
    {
        if (schema == Migrations.Current)
        {
            EmptyDatabase.Shared.CopyTo((SqliteConnection)Session.Connection);
            return;
        }
        Write(session => Migrations.ApplyUpTo(session, schema));
    }

    private void Insert(byte[] part, RecoveryKey? key, Func<RowPage, IEnumerable<object?[]>> select)
    {
        try
        {
            foreach (RowPage page in PartSpool.ReadPages(part, key))
            {
                Insert(page, select(page));
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or ArgumentException or FormatException or CryptographicException)
        {
            throw new BrokerException(BrokerErrorCode.DataDamaged, $"A part of the checkpoint has the right checksum, but cannot be read: {e.Message}", e);
        }
    }

    // The driver's parameters would take most of the time. A row replaces the one that a migration has put into a table of one row.
    private void Insert(RowPage page, IEnumerable<object?[]> rows)
    {
        sqlite3 handle = ((SqliteConnection)Session.Connection).Handle!;
        string insert = $"INSERT OR REPLACE INTO {page.Table} ({RowPage.Quote(page.Columns)}) VALUES ({string.Join(',', page.Columns.Select(_ => '?'))})";
        SqliteException.ThrowExceptionForRC(raw.sqlite3_prepare_v2(handle, insert, out sqlite3_stmt statement), handle);
        using (statement)
        {
            foreach (object?[] row in rows)
            {
                for (int i = 0; i < row.Length; i++)
                {
                    SqliteException.ThrowExceptionForRC(Bind(statement, i + 1, row[i]), handle);
                }
                SqliteException.ThrowExceptionForRC(raw.sqlite3_step(statement), handle);
                raw.sqlite3_reset(statement);
            }
        }
    }

    private static int Bind(sqlite3_stmt statement, int place, object? value) => value switch
    {
        long number => raw.sqlite3_bind_int64(statement, place, number),
        string text => raw.sqlite3_bind_text(statement, place, text),
        byte[] { Length: 0 } => raw.sqlite3_bind_zeroblob(statement, place, 0),
        byte[] bytes => raw.sqlite3_bind_blob(statement, place, bytes),
        _ => raw.sqlite3_bind_null(statement, place),
    };
}

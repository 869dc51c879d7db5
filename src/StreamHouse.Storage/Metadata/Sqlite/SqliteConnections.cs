using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>Opens connections with the settings that durability needs, and verifies them.</summary>
internal static class SqliteConnections
{
    private const int SynchronousFull = 2;

    public static SqlSession OpenInMemory(TimeProvider clock) => new(ConnectInMemory(), new SqliteDialect(":memory:", clock));

    /// <summary>Opens a database in memory that all sessions with this id share. It ends with the last of them.</summary>
    public static SqlSession OpenInMemory(Guid id, TimeProvider clock)
    {
        SqliteConnection connection = new($"Data Source=file:/{id:N}?vfs=memdb;Pooling=False");
        connection.Open();
        SqlSession session = new(connection, new SqliteDialect(":memory:", clock));
        return Configured(session, () => session.ExecuteOnce("PRAGMA busy_timeout = 5000"));
    }

    /// <summary>Opens a database that moves to a nameless temporary file when it outgrows its cache. Not even a kill leaves that behind.</summary>
    public static SqlSession OpenTemporary(TimeProvider clock)
    {
        SqliteNative.EnsureInitialized();
        SqliteConnection connection = new("Data Source=;Pooling=False");
        connection.Open();
        SqlSession session = new(connection, new SqliteDialect("in the temporary folder (TMPDIR)", clock));
        session.ExecuteOnce("PRAGMA cache_size = -65536");
        return session;
    }

    public static SqliteConnection ConnectInMemory()
    {
        SqliteNative.EnsureInitialized();
        SqliteConnection connection = new("Data Source=:memory:;Pooling=False");
        connection.Open();
        return connection;
    }

    /// <summary>Opens a write connection. It uses a write-ahead log, which is synced before a commit returns.</summary>
    /// <remarks>It seals the pages that it writes, if the file has room for that. A new file has.</remarks>
    public static SqlSession OpenWriter(SqliteOptions options, TimeProvider clock)
    {
        SqlSession plain = OpenWriter(options, clock, ChecksumVfs.Checking);
        if (!SealedFile.HasTrailers(plain.Connection))
        {
            return plain;
        }

        // If it closed first, it would move the write-ahead log into the database.
        using (plain)
        {
            return OpenWriter(options, clock, ChecksumVfs.Sealing);
        }
    }

    /// <summary>Opens a write connection that neither checks nor seals. It must write all pages anew. The server's start seals them.</summary>
    public static SqlSession OpenWithoutChecksums(SqliteOptions options, TimeProvider clock) => OpenWriter(options, clock, vfs: null);

    private static SqlSession OpenWriter(SqliteOptions options, TimeProvider clock, string? vfs)
    {
        SqlSession session = Open(options, clock, SqliteOpenMode.ReadWriteCreate, vfs, damaged: null);
        return Configured(session, () =>
        {
            if (session.Scalar("PRAGMA page_count") == 0)
            {
                SealedFile.ReserveTrailers(session.Connection);
            }
            Require(session, "PRAGMA journal_mode = WAL", "wal");

            // The credentials of a removed user must not stay in a free page.
            session.ExecuteOnce("PRAGMA secure_delete = ON");

            // With NORMAL, a power failure could lose committed manifest rows after the node log was trimmed.
            session.ExecuteOnce("PRAGMA synchronous = FULL");
            Require(session, "PRAGMA synchronous", SynchronousFull.ToString(CultureInfo.InvariantCulture));

            // On macOS a plain fsync leaves the data in the drive's cache. Other systems ignore this setting.
            session.ExecuteOnce("PRAGMA fullfsync = ON");
        });
    }

    /// <summary>Opens a read-only connection.</summary>
    public static SqlSession OpenReader(SqliteOptions options, TimeProvider clock, Action<Exception>? damaged = null)
    {
        SqlSession session = Open(options, clock, SqliteOpenMode.ReadWrite, ChecksumVfs.Checking, damaged);
        return Configured(session, () => session.ExecuteOnce("PRAGMA query_only = ON"));
    }

    /// <summary>
    /// Opens a connection that leaves the database and its write-ahead log as they are. If the last connection may write, it moves that log into the
    /// database when it closes. If it may not, it leaves an empty log behind. So the mode depends on whether there is a log.
    /// </summary>
    public static SqlSession OpenUntouched(SqliteOptions options, TimeProvider clock) =>
        File.Exists($"{options.Path}-wal") ? Open(options, clock, SqliteOpenMode.ReadOnly, ChecksumVfs.Checking, damaged: null) : OpenReader(options, clock);

    private static SqlSession Open(SqliteOptions options, TimeProvider clock, SqliteOpenMode mode, string? vfs, Action<Exception>? damaged)
    {
        SqliteNative.EnsureInitialized();
        SqliteDialect dialect = new(options.Path, clock) { Damaged = damaged };
        SqliteConnection connection = new(new SqliteConnectionStringBuilder
        {
            DataSource = options.Path,
            Mode = mode,
            Vfs = vfs,
            Pooling = false,
            DefaultTimeout = Math.Max(1, (int)Math.Ceiling(options.BusyTimeout.TotalSeconds)),
        }.ToString());
        try
        {
            connection.Open();
            return new SqlSession(connection, dialect);
        }
        catch (DbException e)
        {
            connection.Dispose();
            throw dialect.Translate(e, committing: false);
        }
    }

    private static SqlSession Configured(SqlSession session, Action configure)
    {
        try
        {
            configure();
            return session;
        }
        catch (DbException e)
        {
            session.Dispose();
            throw session.Dialect.Translate(e, committing: false);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private static void Require(SqlSession session, string pragma, string expected)
    {
        string found = session.Query(pragma, row => row.Text(0))[0];
        if (found != expected)
        {
            throw new BrokerException(
                BrokerErrorCode.StorageFailed,
                $"SQLite answered '{found}' to '{pragma}' on {session.Dialect.Source}, but durability needs '{expected}'. Use a local file system.");
        }
    }
}

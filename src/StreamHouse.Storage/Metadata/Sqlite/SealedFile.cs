using System.Data.Common;
using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>Checks a metadata file before a server uses it, and gives its pages checksums.</summary>
internal static class SealedFile
{
    // SQLITE_FCNTL_RESERVE_BYTES
    private const int ReserveBytes = 38;

    /// <summary>Reads all pages that are in use, and opens the write connection.</summary>
    /// <param name="damaged">Learns of damage that the connection finds later.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/> if a page is damaged.</exception>
    public static SqlSession OpenWriter(SqliteOptions options, TimeProvider clock, Action<Exception> damaged)
    {
        long unsealed = ChecksumVfs.UnsealedReads;
        SqlSession writer = SqliteConnections.OpenWriter(options, clock, damaged);
        try
        {
            new SqlTransactions(writer).ReadAlone(RequireSound);
            if (ChecksumVfs.UnsealedReads == unsealed || writer.Scalar("PRAGMA page_count") <= 1)
            {
                return writer;
            }
            if (!HasTrailers(writer.Connection))
            {
                // Only a new connection shows whether the pages have got their trailers.
                TryRewrite(writer);
                writer.Dispose();
                writer = SqliteConnections.OpenWriter(options, clock, damaged);
            }
            if (HasTrailers(writer.Connection))
            {
                TryRewrite(writer);
            }
            return writer;
        }
        catch
        {
            writer.Dispose();
            throw;
        }
    }

    /// <summary>Whether the pages have room for checksums. The connection must have read its file, and not have asked for that room since.</summary>
    public static bool HasTrailers(DbConnection connection) =>
        Reserve(connection, -1) == PageTrailer.Bytes && Ask(connection, "PRAGMA page_size") is (long)PageTrailer.PageBytes;

    /// <summary>Gives the pages of an empty database room for checksums.</summary>
    public static void ReserveTrailers(DbConnection connection) => Reserve(connection, PageTrailer.Bytes);

    /// <summary>Writes all pages anew, with room for checksums. They are empty unless the connection seals.</summary>
    public static void Rewrite(DbConnection connection)
    {
        ReserveTrailers(connection);
        Ask(connection, "VACUUM");
        Ask(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
    }

    private static bool RequireSound(SqlSession session) =>
        Ask(session.Connection, "PRAGMA quick_check(1)") is var verdict and not "ok"
            ? throw SqliteDialect.Damage(session.Dialect.Source, $"SQLite says: {string.Join(' ', $"{verdict}".Split('\n'))}", cause: null)
            : true;

    private static void TryRewrite(SqlSession writer)
    {
        try
        {
            Rewrite(writer.Connection);
        }
        catch (DbException)
        {
            // A server must start on a full disk, so that topics can be deleted. The next start tries again.
        }
    }

    private static object? Ask(DbConnection connection, string sql)
    {
        using DbCommand command = connection.CreateCommand();
#pragma warning disable CA2100 // Every statement is a constant of this class.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command.ExecuteScalar();
    }

    // Returns the former number. A negative one changes nothing.
    private static unsafe int Reserve(DbConnection connection, int bytes)
    {
        SafeHandle database = ((SqliteConnection)connection).Handle!;
        return ChecksumVfs.Sealing is not null
            && ((delegate* unmanaged[Cdecl]<nint, byte*, int, int*, int>)SqliteNative.FindExport("sqlite3_file_control"))(
                database.DangerousGetHandle(), null, ReserveBytes, &bytes) == 0
            ? bytes
            : 0;
    }
}

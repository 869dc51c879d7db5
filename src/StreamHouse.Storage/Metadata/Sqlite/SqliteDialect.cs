using System.Data.Common;
using System.Globalization;
using System.Text;
using Microsoft.Data.Sqlite;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>
/// SQLite. UUIDs and JSON are stored as readable text, and the clock is the process's. Row locks are not needed, because there is one writer.
/// </summary>
internal sealed class SqliteDialect(string source, TimeProvider clock) : SqlDialect
{
    private const string NowParameter = "@now";

    // Primary result codes, https://www.sqlite.org/rescode.html
    private const int Corrupt = 11;
    private const int Full = 13;
    private const int Constraint = 19;
    private const int NotADatabase = 26;
    private const int Busy = 5;
    private const int CannotOpen = 14;
    private const int ReadOnly = 8;

    public override string Source { get; } = source;

    /// <summary>Learns that the file is damaged.</summary>
    public Action<Exception>? Damaged { get; set; }

    public override string Now => NowParameter;

    public override string UuidType => "text";

    public override string JsonType => "text";

    public override string BytesType => "blob";

    // IMMEDIATE takes the write lock at once. Otherwise a transaction that reads first could fail at its first write.
    public override string BeginWrite => "BEGIN IMMEDIATE";

    public override string BeginRead => "BEGIN DEFERRED";

    /// <summary>The error for a damaged file.</summary>
    public static BrokerException Damage(string source, string finding, Exception? cause) => new(
        BrokerErrorCode.DataDamaged, $"The metadata file {source} is damaged, or another program has changed it. {finding.TrimEnd('.')}.", cause);

    public override string RowsOf(string parameter, params ReadOnlySpan<(string Name, string Type)> columns)
    {
        StringBuilder select = new("(SELECT ");
        for (int i = 0; i < columns.Length; i++)
        {
            select.Append(CultureInfo.InvariantCulture, $"{(i > 0 ? ", " : "")}json_extract(value, '$[{i}]') AS {columns[i].Name}");
        }
        return select.Append(CultureInfo.InvariantCulture, $" FROM json_each({parameter}))").ToString();
    }

    public override void Bind(DbParameter parameter, object? value) => parameter.Value = value switch
    {
        null => DBNull.Value,
        Guid id => id.ToString("D"),
        _ => value,
    };

    public override SqlRow RowOf(DbDataReader reader) => SqliteRow.IsSupported ? new SqliteRow((SqliteDataReader)reader, this) : base.RowOf(reader);

    public override Guid DecodeGuid(DbDataReader reader, int column)
    {
        string text = reader.GetString(column);
        return Guid.TryParseExact(text, "D", out Guid id)
            ? id
            : throw new BrokerException(BrokerErrorCode.DataDamaged, $"The metadata file {Source} contains '{text}' instead of a UUID.");
    }

    public override void BindAmbient(DbCommand command)
    {
        if (!command.CommandText.Contains(NowParameter, StringComparison.Ordinal))
        {
            return;
        }
        long now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (command.Parameters.Contains(NowParameter))
        {
            command.Parameters[NowParameter].Value = now;
        }
        else
        {
            command.Parameters.Add(new SqliteParameter(NowParameter, now));
        }
    }

    public override void LockLeases(SqlSession session, IReadOnlyList<SliceCommit> slices)
    {
        // BEGIN IMMEDIATE has excluded every other writer already.
    }

    public override void LockSchema(SqlSession session)
    {
        // BEGIN IMMEDIATE has excluded every other writer already.
    }

    public override Exception Translate(DbException error, bool committing)
    {
        ArgumentNullException.ThrowIfNull(error);
        if (error is not SqliteException sqlite)
        {
            return new MetadataUnavailableException($"The metadata file {Source} could not be used: {error.Message}", error);
        }
        string code = string.Create(CultureInfo.InvariantCulture, $"SQLite error {sqlite.SqliteExtendedErrorCode}: {sqlite.Message}");
        if (sqlite is { SqliteErrorCode: Corrupt } or { SqliteExtendedErrorCode: ChecksumVfs.WrongChecksum })
        {
            BrokerException damage = Damage(Source, sqlite.SqliteErrorCode == Corrupt ? code : "A page has a wrong checksum", error);
            Damaged?.Invoke(damage);
            return damage;
        }
        return sqlite.SqliteErrorCode switch
        {
            Full => new BrokerException(BrokerErrorCode.NoSpace, $"No space left for the metadata file {Source}; nothing was changed. {code}", error),
            NotADatabase => new BrokerException(
                BrokerErrorCode.DataDamaged, $"The metadata file {Source} is damaged or not a SQLite database. Restore it from a backup. {code}",
                error),
            CannotOpen or ReadOnly => new BrokerException(
                BrokerErrorCode.StorageFailed,
                $"The metadata file {Source} cannot be opened for writing: check that its folder exists and its permissions. {code}",
                error),
            Constraint => new BrokerException(BrokerErrorCode.Internal, $"A change broke a rule of the tables in {Source}. {code}", error),
            Busy => new MetadataUnavailableException($"The metadata file {Source} is locked by another process. {code}", error),
            _ => new MetadataUnavailableException(
                committing
                    ? $"A commit to the metadata file {Source} failed, and it is unknown whether the change took effect. {code}"
                    : $"The metadata file {Source} could not be used. {code}",
                error),
        };
    }
}

using System.Data.Common;
using System.Globalization;
using System.Text;
using Npgsql;
using NpgsqlTypes;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>PostgreSQL. The clock is the server's.</summary>
internal class PostgresDialect(string source) : SqlDialect
{
    // Any number will do, as long as all versions use the same: "shouse" in ASCII.
    private const long SchemaLock = 0x73_68_6F_75_73_65;

    public override string Source { get; } = source;

    // The current time, not the start of the transaction: a transaction that has waited for a lock must see how late it is.
    public override string Now => "CAST(extract(epoch FROM clock_timestamp()) * 1000 AS bigint)";

    public override string UuidType => "uuid";

    public override string JsonType => "jsonb";

    public override string BytesType => "bytea";

    // Updated rows find room on their own page, so that no index changes.
    public override string HotTable => " WITH (fillfactor = 50)";

    // Other collations can change with the operating system's C library, and that breaks indexes.
    public override string NameType => "text COLLATE \"C\"";

    public override string BeginWrite => "BEGIN";

    public override string BeginRead => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

    public override string RowsOf(string parameter, params ReadOnlySpan<(string Name, string Type)> columns)
    {
        StringBuilder select = new("(SELECT ");
        for (int i = 0; i < columns.Length; i++)
        {
            select.Append(CultureInfo.InvariantCulture, $"{(i > 0 ? ", " : "")}CAST(r ->> {i} AS {columns[i].Type}) AS {columns[i].Name}");
        }
        return select.Append(CultureInfo.InvariantCulture, $" FROM jsonb_array_elements(CAST({parameter} AS jsonb)) AS r)").ToString();
    }

    public override string LockExclusively => " FOR NO KEY UPDATE";

    public override string LockShared => " FOR SHARE";

    public override bool StoresZeros => false;

    public override IdentityReader Identity { get; } = new PostgresIdentity();

    public override void Bind(DbParameter parameter, object? value)
    {
        var target = (NpgsqlParameter)parameter;
        if (value is null or string)
        {
            // Let the server choose the type, because some texts go to JSON columns.
            target.NpgsqlDbType = NpgsqlDbType.Unknown;
            target.Value = value is string text ? Storable(text) : DBNull.Value;
            return;
        }
        target.ResetDbType();
        target.Value = value;
    }

    public override void Insert(SqlSession session, string table, string[] columns, IReadOnlyList<object?[]> rows) =>
        PostgresCopy.Insert(session, table, columns, rows);

    public override Guid DecodeGuid(DbDataReader reader, int column) => reader.GetGuid(column);

    public override void BindAmbient(DbCommand command)
    {
        // The server has a clock.
    }

    public override void LockLeases(SqlSession session, IReadOnlyList<SliceCommit> slices) =>
        session.Query(
            """
            SELECT 1 FROM partition_leases l JOIN unnest(@topics, @partitions) AS s (topic_id, partition)
                ON l.topic_id = s.topic_id AND l.partition = s.partition
             ORDER BY l.topic_id, l.partition FOR NO KEY UPDATE OF l
            """,
            row => true,
            ("@topics", slices.Select(s => s.Partition.Topic.Value).ToArray()), ("@partitions", slices.Select(s => s.Partition.Partition).ToArray()));

    public override void LockSchema(SqlSession session)
    {
        // Upgrading large tables may take longer than a call.
        session.Execute("SET LOCAL statement_timeout = 0");
        session.Query("SELECT pg_advisory_xact_lock(@key)", row => true, ("@key", SchemaLock));
    }

    public override Exception Translate(DbException error, bool committing) => PostgresErrors.Translate(error, Source, committing);

    private static string Storable(string text) => text.Contains('\0', StringComparison.Ordinal)
        ? throw new BrokerException(BrokerErrorCode.InvalidRequest, "The metadata store does not accept texts with the character U+0000.")
        : text;
}

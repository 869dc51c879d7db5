using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Storage.Migrating;

/// <summary>A table of the current schema.</summary>
internal sealed record MetadataTable(string Name, IReadOnlyList<string> Columns)
{
    /// <summary>
    /// All tables but <c>schema_version</c>, in the order of their creation. They come from an empty database, so a new schema needs no change here,
    /// and tables of other programs are left out.
    /// </summary>
    public static IReadOnlyList<MetadataTable> All { get; } = ReadSchema();

    public string ColumnList => string.Join(", ", Columns.Select(c => $"\"{c}\""));

    public static bool Exists(SqlSession session, string name) => session.Scalar(
        session.Dialect is PostgresDialect ? "SELECT 1 WHERE to_regclass(@name) IS NOT NULL" : "SELECT 1 FROM sqlite_master WHERE name = @name",
        ("@name", name)) is not null;

    /// <summary>Reads the rows one at a time.</summary>
    public IEnumerable<object?[]> Read(SqlSession session) => session.Stream($"SELECT {ColumnList} FROM {Name}");

    /// <summary>Reads the rows in the form that PostgreSQL needs.</summary>
    public IEnumerable<object?[]> ReadPortable(SqlSession session)
    {
        int column = Columns.ToList().IndexOf(OffsetMetadata.Column);
        foreach (object?[] row in Read(session))
        {
            if (column >= 0)
            {
                row[column] = OffsetMetadata.MakePortable(row[column]);
            }
            yield return row;
        }
    }

    private static List<MetadataTable> ReadSchema()
    {
        using SqlSession empty = SqliteConnections.OpenInMemory(TimeProvider.System);
        Migrations.Apply(empty);
        return empty.Query("SELECT name FROM sqlite_master WHERE type = 'table' AND name <> 'schema_version' ORDER BY rowid", row => row.Text(0))
            .ConvertAll(name => new MetadataTable(name, empty.Query($"PRAGMA table_info({name})", row => row.Text(1))));
    }
}

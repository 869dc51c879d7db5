using System.Data.Common;
using Microsoft.Data.Sqlite;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

public sealed class SqliteRowTests
{
    private static readonly Func<SqlRow, object?>[] Reads =
        [row => row.Long(0), row => row.Int(0), row => row.Text(0), row => row.TextOrNull(0), row => row.Guid(0), row => row.GuidOrNull(0)];

    [Theory]
    [InlineData("NULL")]
    [InlineData("0")]
    [InlineData("-5000000000")]
    [InlineData("1.5")]
    [InlineData("''")]
    [InlineData("'ä😀' || char(0) || 'b'")]
    [InlineData("'70000000-0000-4000-8000-00000000000a'")]
    [InlineData("'70000000-0000-4000-8000-00000000000ab'")]
    public void Values_and_errors_are_those_of_the_driver(string value)
    {
        using SqliteConnection connection = SqliteConnections.ConnectInMemory();
        using SqlSession session = new(connection, new SqliteDialect("memory", TimeProvider.System));
        foreach (Func<SqlRow, object?> read in Reads)
        {
            using DbDataReader reader = session.OpenReader($"SELECT {value}");
            reader.Read();
            Outcome(read, session.Dialect.RowOf(reader).ShouldBeOfType<SqliteRow>()).ShouldBe(Outcome(read, new SqlRow(reader, session.Dialect)));
        }
    }

    private static object? Outcome(Func<SqlRow, object?> read, SqlRow row)
    {
        object? value = null;
        return Record.Exception(() => value = read(row))?.GetType() ?? value;
    }
}

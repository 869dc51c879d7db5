using System.Globalization;
using Npgsql;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>Inserts rows with COPY, which is several times faster than statements. Texts must not contain U+0000.</summary>
internal static class PostgresCopy
{
    public static void Insert(SqlSession session, string table, IEnumerable<string> columns, IEnumerable<object?[]> rows)
    {
        using TextWriter copy = ((NpgsqlConnection)session.Connection).BeginTextImport($"COPY {table} ({RowPage.Quote(columns)}) FROM STDIN");
        foreach (object?[] row in rows)
        {
            for (int i = 0; i < row.Length; i++)
            {
                copy.Write(TextOf(row[i]));
                copy.Write(i + 1 < row.Length ? '\t' : '\n');
            }
        }
    }

    private static string? TextOf(object? value) => value switch
    {
        null => @"\N",
        byte[] bytes => $@"\\x{Convert.ToHexString(bytes)}",
        string text => text.Replace(@"\", @"\\").Replace("\t", @"\t").Replace("\n", @"\n").Replace("\r", @"\r"),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}

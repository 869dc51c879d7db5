using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Storage.Migrating;

/// <summary>Copies all tables into PostgreSQL, whatever their columns are, and reads them back.</summary>
internal static class TableCopy
{
    private const int BatchRows = 500;

    /// <summary>Replaces the rows of all tables. Reports the number of rows so far after each batch.</summary>
    /// <returns>The number of rows.</returns>
    public static long Run(SqlSession source, SqlSession target, Action<long> report, CancellationToken ct)
    {
        long rows = 0;
        foreach (MetadataTable table in MetadataTable.All)
        {
            List<string> documents = target.Query(
                "SELECT CAST(attname AS text) FROM pg_attribute WHERE attrelid = to_regclass(@table) AND atttypid = to_regtype('jsonb')",
                row => row.Text(0), ("@table", table.Name));
            bool[] isJson = [.. table.Columns.Select(documents.Contains)];
            UInt128 sent = 0;
            target.ExecuteOnce($"DELETE FROM {table.Name}");
            PostgresCopy.Insert(target, table.Name, table.Columns, table.ReadPortable(source).Chunk(BatchRows).SelectMany(batch =>
            {
                RequireStorable(batch, table);
                sent += Checksum(batch, isJson, ct);
                report(rows += batch.Length);
                return batch;
            }));
            if (Checksum(table.Read(target), isJson, ct) != sent)
            {
                throw new MigrationRefusedException(
                    $"The copy of the table {table.Name} in {target.Dialect.Source} differs from the original.",
                    "Check the database for triggers and for an encoding other than UTF8. Then run the command again.") { IsDamage = true };
            }
            target.ExecuteOnce($"ANALYZE {table.Name}");
        }
        return rows;
    }

    /// <summary>Writes a JSON document in a form that both databases agree on. PostgreSQL reorders properties, and changes spaces.</summary>
    public static string Normalize(string json)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        return Normalize(document.RootElement);
    }

    private static string Normalize(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object =>
            $"{{{string.Join(',', json.EnumerateObject().Select(p => $"{p.Name}:{Normalize(p.Value)}").Order(StringComparer.Ordinal))}}}",
        JsonValueKind.Array => $"[{string.Join(',', json.EnumerateArray().Select(Normalize))}]",
        _ => json.ToString(),
    };

    private static void RequireStorable(object?[][] rows, MetadataTable table)
    {
        if (Array.Exists(rows, row => Array.Exists(row, value => value is string text && text.Contains('\0'))))
        {
            throw new MigrationRefusedException(
                $"The table {table.Name} contains the character U+0000, which PostgreSQL cannot store.", "Use a data folder as the target.");
        }
    }

    // The sum of the rows' hashes does not depend on their order.
    private static UInt128 Checksum(IEnumerable<object?[]> rows, bool[] isJson, CancellationToken ct)
    {
        UInt128 sum = 0;
        StringBuilder line = new();
        foreach (object?[] row in rows)
        {
            ct.ThrowIfCancellationRequested();
            line.Clear();
            for (int i = 0; i < row.Length; i++)
            {
                string? text = row[i] switch
                {
                    null => null,
                    byte[] bytes => Convert.ToBase64String(bytes),
                    string json when isJson[i] => Normalize(json),
                    { } other => Convert.ToString(other, CultureInfo.InvariantCulture),
                };
                line.Append(CultureInfo.InvariantCulture, $"{text?.Length}:{text};");
            }
            sum += BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(line.ToString())));
        }
        return sum;
    }
}

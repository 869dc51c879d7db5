using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Comparing;

/// <summary>Compares the texts of two schemas line by line, in bounded time and memory.</summary>
internal static class LineDiff
{
    private const int CellsMax = 4_000_000;
    private const int LinesMax = 20_000;
    private const int CharsMax = 512 * 1024;
    private const int DepthMax = 1000;

    /// <summary>Returns all lines of both, each with <c>+</c>, <c>-</c> or a space.</summary>
    public static IEnumerable<(char Sign, string Text)> Of(StoredSchema before, StoredSchema after)
    {
        string[] from = LinesOf(before), to = LinesOf(after);
        int head = from.AsSpan().CommonPrefixLength(to), tail = 0;
        while (head + tail < Math.Min(from.Length, to.Length) && from[^(tail + 1)] == to[^(tail + 1)])
        {
            tail++;
        }
        return [.. Signed(' ', from[..head]), .. Align(from[head..^tail], to[head..^tail]), .. Signed(' ', from[^tail..])];
    }

    private static IEnumerable<(char, string)> Signed(char sign, string[] lines) => lines.Select(line => (sign, line));

    // Keeps the longest common subsequence. If that would take too long, all lines count as changed.
    private static List<(char, string)> Align(string[] from, string[] to)
    {
        List<(char, string)> lines = [];
        (int i, int j, int width) = (0, 0, to.Length + 1);
        if ((from.Length + 1L) * width <= CellsMax)
        {
            ushort[] common = new ushort[(from.Length + 1) * width];
            for (int at = common.Length - width - 1; at >= 0; at--)
            {
                (int row, int column) = Math.DivRem(at, width);
                common[at] = column == to.Length ? (ushort)0
                    : from[row] == to[column] ? (ushort)(common[at + width + 1] + 1) : Math.Max(common[at + width], common[at + 1]);
            }
            while (i < from.Length && j < to.Length)
            {
                bool isSame = from[i] == to[j];
                lines.Add(
                    isSame ? (' ', from[i++]) : common[((i + 1) * width) + j] >= common[(i * width) + j + 1] ? ('-', from[i++]) : ('+', to[j++]));
                j += isSame ? 1 : 0;
            }
        }
        return [.. lines, .. Signed('-', from[i..]), .. Signed('+', to[j..])];
    }

    private static string[] LinesOf(StoredSchema schema)
    {
        string text = (schema.Format == SchemaFormat.Protobuf ? null : Indent(schema.Utf8)) ?? schema.ReadText();
        string[] lines = AuditEvent.Shorten(text, CharsMax).TrimEnd().Split('\n', LinesMax);
        return [.. schema.References.Select(static link => $"// {link.Name}: version {link.Version} of {link.Subject}"), .. lines];
    }

    // Returns null if the text is not plain JSON, or if its indentation would take too much memory.
    private static string? Indent(byte[] utf8)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(utf8, new JsonDocumentOptions { MaxDepth = DepthMax });
            BoundedBuffer bytes = new();
            using (Utf8JsonWriter json = new(bytes, new() { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            {
                document.WriteTo(json);
            }
            return Encoding.UTF8.GetString(bytes.Written);
        }
        catch (Exception e) when (e is JsonException or InvalidDataException or InvalidOperationException)
        {
            return null;
        }
    }
}

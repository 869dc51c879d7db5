using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamHouse.PlainText;

/// <summary>Makes JSON and its errors readable.</summary>
internal static class JsonText
{
    /// <summary>Whether the bytes begin like JSON, and have an escape.</summary>
    public static bool HasEscapes(ReadOnlySpan<byte> json) =>
        json.Contains((byte)'\\') && json.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[' or (byte)'"', ..];

    /// <summary>Replaces escapes such as <c>\u00FC</c> by their characters. The JSON may be cut off.</summary>
    /// <param name="json">The JSON.</param>
    /// <param name="target">At least as long as the JSON.</param>
    /// <param name="staysJson">Keeps the escapes of quotes, backslashes and control characters.</param>
    public static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> json, Span<byte> target, bool staysJson)
    {
        int length = 0;
        while (json.IndexOf((byte)'\\') is >= 0 and var at)
        {
            bool isReplaced = TryRead(json[at..], out Rune rune, out int read) && !(staysJson && Rune.IsControl(rune));
            int copied = !isReplaced ? at + read : staysJson && rune.Value is '"' or '\\' ? at + 1 : at;
            json[..copied].CopyTo(target[length..]);
            length += copied + (isReplaced ? rune.EncodeToUtf8(target[(length + copied)..]) : 0);
            json = json[(at + read)..];
        }
        json.CopyTo(target[length..]);
        return target[..(length + json.Length)];
    }

    /// <summary>Returns the parser's reason, without its advice for programmers and its positions that count from 0.</summary>
    public static string Explain(JsonException error) =>
        error.Message.Split([" Change the reader options.", " Path: ", " LineNumber: "], StringSplitOptions.None)[0];

    /// <summary>Returns the reason and the place of an error. The reason can quote the input.</summary>
    public static string Describe(JsonException error) => $"{Explain(error)} {PlaceOf(error)}".TrimEnd();

    /// <summary>Returns a sentence with the place of an error. Empty if it has none.</summary>
    public static string PlaceOf(JsonException error) =>
        error.BytePositionInLine is { } position ? $"See line {LineOf(error)}, position {position + 1}." : "";

    /// <summary>Returns the line of an error, from 1.</summary>
    public static int LineOf(JsonException error) => (int)(error.LineNumber ?? 0) + 1;

    private static bool TryRead(ReadOnlySpan<byte> escape, out Rune rune, out int read)
    {
        if (UnitAt(escape) is not { } unit)
        {
            int known = escape.Length < 2 ? -1 : "\"\\/ntr"u8.IndexOf(escape[1]);
            (rune, read) = (known < 0 ? default : new Rune("\"\\/\n\t\r"[known]), Math.Min(2, escape.Length));
            return known >= 0;
        }
        bool isPair = Rune.TryCreate(unit, UnitAt(escape[6..]) ?? ' ', out rune);
        read = isPair ? 12 : 6;
        return isPair || Rune.TryCreate(unit, out rune);
    }

    private static char? UnitAt(ReadOnlySpan<byte> text) => text is [(byte)'\\', (byte)'u', _, _, _, _, ..]
        && ushort.TryParse(text[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort unit) ? (char)unit : null;
}

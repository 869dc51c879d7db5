using System.Text;
using System.Text.Unicode;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Records;

/// <summary>Turns the bytes of records into text. Blazor escapes it.</summary>
internal static class RecordText
{
    private const int HexRowBytes = 16;

    /// <summary>Returns UTF-8 as text, and other bytes as hex.</summary>
    public static string Of(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) ? Plain(bytes) : Hex(bytes);

    /// <summary>Like <see cref="Of"/>, but shows the escapes of JSON as their characters.</summary>
    public static string Decoded(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && JsonText.HasEscapes(bytes) ? Unescaped(bytes) : Of(bytes);

    public static string Unescaped(ReadOnlySpan<byte> json) => Plain(JsonText.Unescape(json, new byte[json.Length], staysJson: true));

    /// <summary>Returns a record's key in the chosen view.</summary>
    public static string KeyOf(BrowsedRecord record, string? view) => record.DecodedKey is { } decoded ? Visible(decoded)
        : view is "text" or "hex" ? Of(record.Key.GetValueOrDefault().Span) : Decoded(record.Key.GetValueOrDefault().Span);

    /// <summary>Shows control characters as symbols. Otherwise they would be invisible, or would reverse the text around them.</summary>
    public static string Plain(ReadOnlySpan<byte> bytes) => Visible(Encoding.UTF8.GetString(bytes));

    public static string Visible(string text) => string.Create(text.Length, text, static (chars, from) =>
    {
        for (int i = 0; i < chars.Length; i++)
        {
            chars[i] = from[i] switch
            {
                < ' ' and not ('\n' or '\r' or '\t') => (char)('\u2400' + from[i]),
                (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069') => '\ufffd',
                _ => from[i],
            };
        }
    });

    public static string Hex(ReadOnlySpan<byte> bytes) => string.Join(' ', Convert.ToHexStringLower(bytes).Chunk(2).Select(pair => new string(pair)));

    /// <summary>Returns rows with the position, 16 bytes, and their characters.</summary>
    public static string HexDump(ReadOnlySpan<byte> bytes) => string.Join('\n', bytes.ToArray().Chunk(HexRowBytes).Select((row, i) =>
        $"{i * HexRowBytes:x4}  {Hex(row),-47}  {string.Concat(row.Select(b => b is >= 0x20 and < 0x7f ? (char)b : '.'))}"));

    /// <summary>Producers can set times that no calendar has.</summary>
    public static string Time(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? Formats.ExactTime(DateTimeOffset.FromUnixTimeMilliseconds(ms)) : Formats.None;

    public static string NameOf(ValueFormat format) => format == ValueFormat.Json ? "JSON" : format.ToString();

    public static string Count(int records) => records == 1 ? "1 record" : $"{Formats.Number(records)} records";
}

using System.Buffers;
using System.Globalization;
using System.Text;

namespace StreamHouse.PlainText;

/// <summary>
/// Shows the text of others in terminals and logs. A character that could move the cursor, end the line, hide or reorder text becomes <c>\t</c>,
/// <c>\n</c>, <c>\r</c> or <c>\u{…}</c>.
/// </summary>
internal static class ForeignText
{
    private static readonly SearchValues<byte> Harmless =
        SearchValues.Create([.. Enumerable.Range(' ', 95).Where(b => b != '\\').Select(b => (byte)b)]);

    /// <summary>Escapes a text. A second call changes nothing.</summary>
    /// <param name="text">The text.</param>
    /// <param name="kept">The characters that belong to the caller's own layout.</param>
    public static string Printable(string text, string kept = "")
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }
        StringBuilder shown = new(text.Length);
        Span<char> chars = stackalloc char[2];
        foreach (Rune rune in text.EnumerateRunes())
        {
            ReadOnlySpan<char> plain = chars[..rune.EncodeToUtf16(chars)];
            shown.Append(IsUnsafe(rune) && !plain.ContainsAny(kept) ? Escape(rune) : plain);
        }
        return shown.ToString();
    }

    /// <summary>Escapes JSON or a schema so that it stays valid. In both, such a character can stand only in a string or a comment.</summary>
    /// <param name="text">The text.</param>
    /// <param name="kept">The white space that belongs to the layout.</param>
    public static string PrintableCode(string text, string kept = "") => !text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? text : string.Concat(
        text.EnumerateRunes().Select(rune => !IsUnsafe(rune) || kept.Contains(rune.ToString(), StringComparison.Ordinal) ? rune.ToString()
            : rune.Value is '\t' or '\r' or '\n' ? " " : string.Concat(rune.ToString().Select(unit => $"\\u{(int)unit:X4}"))));

    /// <summary>Escapes the bytes of a record. It also writes a backslash as <c>\\</c>, and a byte that is not UTF-8 as <c>\x…</c>.</summary>
    public static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        while (bytes.IndexOfAnyExcept(Harmless) is >= 0 and var at)
        {
            bool isText = Rune.DecodeFromUtf8(bytes[at..], out Rune rune, out int length) == OperationStatus.Done;
            string? escaped = !isText ? $"\\x{bytes[at]:X2}" : rune.Value == '\\' ? @"\\" : IsUnsafe(rune) ? Escape(rune) : null;
            output.Write(bytes[..(escaped is null ? at + length : at)]);
            if (escaped is not null)
            {
                Encoding.UTF8.GetBytes(escaped, output);
            }
            bytes = bytes[(at + (isText ? length : 1))..];
        }
        output.Write(bytes);
    }

    // Emoji and several scripts need the two joiners.
    private static bool IsUnsafe(Rune rune) => rune.Value is not (0x200C or 0x200D) && Rune.GetUnicodeCategory(rune)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    private static string Escape(Rune rune) => rune.Value switch { '\t' => @"\t", '\n' => @"\n", '\r' => @"\r", _ => $"\\u{{{rune.Value:X}}}" };
}

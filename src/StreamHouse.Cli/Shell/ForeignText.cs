using System.Globalization;

namespace StreamHouse.Cli.Shell;

/// <summary>Makes text from a server safe for a terminal.</summary>
internal static class ForeignText
{
    /// <summary>Replaces each character that could move the cursor, end the line or reorder the text with a question mark.</summary>
    public static string Printable(string text) => string.Concat(text.Select(c => char.GetUnicodeCategory(c)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator ? '?' : c));
}

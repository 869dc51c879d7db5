using System.Text.RegularExpressions;

namespace StreamHouse.ApplyFiles;

/// <summary>Finds the characters that look like a space, or like nothing. Web pages and word processors put them into copied text.</summary>
internal static partial class OddSpaces
{
    private const string Odd = @"[\u00A0\u1680\u2000-\u200B\u202F\u205F\u2060\u3000\uFEFF]";

    /// <summary>Explains the first one in a text. Null if it has none.</summary>
    public static string? Find(string text) => Explain(Anywhere().Match(text));

    /// <summary>Explains the first one that stands where YAML needs a plain space: in the indentation, after a mark, or at the end of a line.</summary>
    public static string? FindInLayout(string line) => Explain(InLayout().Match(line));

    private static string? Explain(Match match) => !match.Success ? null : match.Groups["odd"].Value[0] switch
    {
        var odd and ('\u00A0' or '\u2007' or '\u202F') => $"The line has a no-break space (U+{(int)odd:X4}). Replace it with a plain space.",
        var odd and ('\u200B' or '\u2060' or '\uFEFF') => $"The line has an invisible character (U+{(int)odd:X4}). Remove it.",
        var odd => $"The line has a typographic space (U+{(int)odd:X4}). Replace it with a plain space.",
    };

    [GeneratedRegex($"(?<odd>{Odd})")]
    private static partial Regex Anywhere();

    [GeneratedRegex($@"(?:\A *-? *|:)(?<odd>{Odd})|(?<odd>{Odd})(?:#|\z)")]
    private static partial Regex InLayout();
}

using System.Text;
using System.Text.RegularExpressions;

namespace StreamHouse.Server.Kafka.Groups;

/// <summary>Translates regular expressions from RE2, the syntax of Kafka's clients, to that of .NET. Topic names are ASCII.</summary>
internal static partial class Re2Syntax
{
    private static readonly Dictionary<string, Func<char, bool>> Classes = new(StringComparer.Ordinal)
    {
        ["alnum"] = char.IsAsciiLetterOrDigit,
        ["alpha"] = char.IsAsciiLetter,
        ["ascii"] = char.IsAscii,
        ["blank"] = c => c is ' ' or '\t',
        ["cntrl"] = char.IsControl,
        ["digit"] = char.IsAsciiDigit,
        ["graph"] = c => c is >= '!' and <= '~',
        ["lower"] = char.IsAsciiLetterLower,
        ["print"] = c => c is >= ' ' and <= '~',
        ["punct"] = c => c is >= '!' and <= '~' && !char.IsAsciiLetterOrDigit(c),
        ["space"] = char.IsWhiteSpace,
        ["upper"] = char.IsAsciiLetterUpper,
        ["word"] = c => c == '_' || char.IsAsciiLetterOrDigit(c),
        ["xdigit"] = char.IsAsciiHexDigit,
    };

    /// <summary>Returns an expression with balanced parentheses, so that it can be put into a group.</summary>
    /// <exception cref="FormatException">The expression is not RE2. Other errors show when .NET parses the result.</exception>
    public static string Translate(string pattern)
    {
        StringBuilder result = new();
        int depth = 0;
        for (int at = 0; at < pattern.Length;)
        {
            char next = pattern[at];
            depth += next == '(' ? 1 : next == ')' ? -1 : 0;
            result.Append(next switch
            {
                ')' when depth < 0 => throw new FormatException("It closes a parenthesis that is not open."),
                '\\' => Escape(pattern, ref at),
                '[' => Class(pattern, ref at),
                '(' when pattern.AsSpan(at).StartsWith("(?") => Group(pattern, ref at),
                _ => pattern[at++].ToString(),
            });
        }
        return depth == 0 ? result.ToString() : throw new FormatException("A parenthesis is not closed.");
    }

    // Names of groups and greediness do not decide whether a whole name matches.
    private static string Group(string pattern, ref int at)
    {
        Match start = GroupStart().Match(pattern, at);
        if (!start.Success)
        {
            throw new FormatException("After '(?' it must have flags or the name of a group. RE2 cannot look ahead or behind.");
        }
        at += start.Length;
        string flags = start.Groups["flags"].Value.Replace("U", "", StringComparison.Ordinal).TrimEnd('-');
        return flags.Length > 0 ? $"(?{flags}{start.Groups["colon"].Value}" : "(?:";
    }

    private static string Class(string pattern, ref int at)
    {
        StringBuilder result = new(pattern.AsSpan(at).StartsWith("[^") ? "[^" : "[");
        at += result.Length;
        for (int first = at; at < pattern.Length;)
        {
            if (pattern[at] == ']' && at > first)
            {
                return result.Append(pattern[at++]).ToString();
            }
            if (NamedClass().Match(pattern, at) is { Success: true } named)
            {
                Func<char, bool> contains = Classes.GetValueOrDefault(named.Groups["name"].Value)
                    ?? throw new FormatException("It has an unknown class of characters.");
                bool isNegated = named.Groups["not"].Length > 0;
                result.AppendJoin("", Enumerable.Range(0, 128).Where(c => contains((char)c) != isNegated).Select(c => $@"\x{c:X2}"))
                    .Append(@"\u0080");
                at += named.Length;
                continue;
            }

            // For .NET, a bracket after a hyphen would begin a subtraction.
            result.Append(pattern[at] == '\\' ? Escape(pattern, ref at)
                : pattern[at] is '[' or ']' ? $@"\{pattern[at++]}" : pattern[at++].ToString());
        }
        throw new FormatException("A bracket is not closed.");
    }

    private static string Escape(string pattern, ref int at)
    {
        Match escape = EscapeSequence().Match(pattern, at);
        at += escape.Length;
        return !escape.Success ? throw new FormatException("It has an unknown escape sequence. RE2 has no backreferences.")
            : escape.Groups["quoted"] is { Success: true } quoted ? string.Concat(quoted.Value.Select(c => $@"\u{(int)c:X4}"))
            : escape.Groups["literal"] is { Success: true } literal ? $@"\u{(int)literal.Value[0]:X4}"
            : escape.Groups["hex"] is { Success: true } hex ? $@"\u{hex.Value.PadLeft(4, '0')}"
            : escape.Groups["letter"] is { Success: true } letter ? $"{escape.Value[..2]}{{{letter.Value}}}"
            : escape.Value;
    }

    [GeneratedRegex(@"\G\(\?(?:P?<\w+>|(?<flags>[imsU]*(?:-[imsU]+)?)(?:(?<colon>:)|(?=\))))")]
    private static partial Regex GroupStart();

    [GeneratedRegex(@"\G\[:(?<not>\^?)(?<name>[a-z]+):\]")]
    private static partial Regex NamedClass();

    [GeneratedRegex(
        @"\G\\(?:Q(?<quoted>.*?)(?:\\E|\z)|x\{(?<hex>[0-9a-fA-F]{1,4})\}|[pP](?:(?<letter>[A-Z])|\{\w+\})"
        + @"|[0AbBdDsSwWxzafnrtv]|(?<literal>[^a-zA-Z0-9]))",
        RegexOptions.Singleline)]
    private static partial Regex EscapeSequence();
}

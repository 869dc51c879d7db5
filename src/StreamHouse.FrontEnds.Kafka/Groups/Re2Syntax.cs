using System.Text;
using System.Text.RegularExpressions;

namespace StreamHouse.FrontEnds.Kafka.Groups;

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
                '\\' when UnicodeClass().Match(pattern, at) is { Success: true } named =>
                    $"[{(IsNegated(named) ? "^" : "")}{Members(named, Re2UnicodeClasses.Find, isNegated: false, ref at)}]",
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
                result.Append(Members(named, Classes.GetValueOrDefault, IsNegated(named), ref at));
                continue;
            }
            if (UnicodeClass().Match(pattern, at) is { Success: true } unicode)
            {
                result.Append(Members(unicode, Re2UnicodeClasses.Find, IsNegated(unicode), ref at));
                continue;
            }
            // For .NET, a bracket after a hyphen would begin a subtraction.
            result.Append(pattern[at] == '\\' ? Escape(pattern, ref at)
                : pattern[at] is '[' or ']' ? $@"\{pattern[at++]}" : pattern[at++].ToString());
        }
        throw new FormatException("A bracket is not closed.");
    }

    private static bool IsNegated(Match named) => named.Groups["not"].Captures.Count == 1;

    // The surrogates at the end are in no topic's name. They keep the class from being empty, and a hyphen behind it from making a range.
    private static string Members(Match named, Func<string, Func<char, bool>?> find, bool isNegated, ref int at)
    {
        Func<char, bool> contains = find(named.Groups["name"].Value) ?? throw new FormatException("It has an unknown class of characters.");
        at += named.Length;
        return string.Concat(Enumerable.Range(0, 128).Where(c => contains((char)c) != isNegated).Select(c => $@"\x{c:X2}")) + @"\p{Cs}";
    }

    private static string Escape(string pattern, ref int at)
    {
        Match escape = EscapeSequence().Match(pattern, at);
        at += escape.Length;
        return !escape.Success ? throw new FormatException("It has an unknown escape sequence. RE2 has no backreferences.")
            : escape.Groups["quoted"] is { Success: true } quoted ? string.Concat(quoted.Value.Select(c => $@"\u{(int)c:X4}"))
            : escape.Groups["literal"] is { Success: true } literal ? $@"\u{(int)literal.Value[0]:X4}"
            : escape.Groups["hex"] is { Success: true } hex ? Character(Convert.ToInt32(hex.Value, 16))
            : escape.Groups["octal"] is { Success: true } octal ? Character(Convert.ToInt32(octal.Value, 8))
            : escape.Value;
    }

    // No topic's name has a character beyond 16 bits, so the last of them can stand for all.
    private static string Character(int code) => $@"\u{Math.Min(code, char.MaxValue):X4}";

    [GeneratedRegex(@"\G\(\?(?:P?<\w+>|(?<flags>[imsU]*(?:-[imsU]+)?)(?:(?<colon>:)|(?=\))))")]
    private static partial Regex GroupStart();

    [GeneratedRegex(@"\G\[:(?<not>\^)?(?<name>[a-z]+):\]")]
    private static partial Regex NamedClass();

    [GeneratedRegex(@"\G\\(?:p|(?<not>P))(?:(?<name>[A-Z])|\{(?<not>\^)?(?<name>\w+)\})")]
    private static partial Regex UnicodeClass();

    [GeneratedRegex(
        @"\G\\(?:Q(?<quoted>.*?)(?:\\E|\z)|x\{0*(?<hex>(?:10|[0-9a-fA-F])?[0-9a-fA-F]{1,4})\}|(?<octal>0[0-7]{0,2}|[1-7][0-7]{1,2})"
        + @"|[AbBdDsSwWxzafnrtv]|(?<literal>[^a-zA-Z0-9]))",
        RegexOptions.Singleline)]
    private static partial Regex EscapeSequence();
}

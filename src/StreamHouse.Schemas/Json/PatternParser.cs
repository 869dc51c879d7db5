using System.Globalization;
using System.Text;

namespace StreamHouse.Schemas.Json;

/// <summary>A part of a regular expression.</summary>
internal abstract record PatternTerm
{
    public sealed record Characters(CharacterSet Set) : PatternTerm;

    /// <summary>One of <c>^</c>, <c>$</c>, <c>b</c> and <c>B</c>.</summary>
    public sealed record Anchor(char Kind) : PatternTerm;

    public sealed record Choice(List<List<PatternTerm>> Sequences) : PatternTerm;

    public sealed record Repeat(PatternTerm Body, int Min, int? Max) : PatternTerm;

    public sealed record Look(PatternTerm Body, bool IsBehind, bool IsNegative) : PatternTerm;
}

/// <summary>Parses the regular expressions of ECMA-262, without backreferences. It also takes the commonest forms of Java's.</summary>
internal sealed class PatternParser(string text)
{
    private const int DepthMax = 50;

    private int _at;
    private bool _ignoresCase;

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public PatternTerm Parse()
    {
        PatternTerm.Choice term = ReadChoice(0);
        return _at == text.Length ? term : throw new FormatException("a ) has no (");
    }

    private PatternTerm.Choice ReadChoice(int depth)
    {
        List<List<PatternTerm>> sequences = depth <= DepthMax ? [[]] : throw new FormatException($"groups are nested more than {DepthMax} deep");
        while (_at < text.Length && text[_at] != ')')
        {
            if (Take("(?i)"))
            {
                _ignoresCase = true;
                continue;
            }

            if (Take("|"))
            {
                sequences.Add([]);
                continue;
            }

            PatternTerm term = ReadCount() is null ? ReadAtom(depth) : throw new FormatException("a quantifier has nothing to repeat");
            if (ReadCount() is var (min, max))
            {
                term = max < min ? throw new FormatException("a quantifier's numbers are out of order") : new PatternTerm.Repeat(term, min, max);
                Take("?");
            }

            sequences[^1].Add(term);
        }

        return new(sequences);
    }

    private (int Min, int? Max)? ReadCount()
    {
        int start = _at;
        if (Take("*") || Take("+") || Take("?"))
        {
            return (text[start] == '+' ? 1 : 0, text[start] == '?' ? 1 : null);
        }

        if (Take("{") && ReadNumber() is int min && (Take(",") ? ReadNumber() : min) is var max && Take("}"))
        {
            return (min, max);
        }

        _at = start;
        return null;
    }

    private int? ReadNumber()
    {
        int? number = null;
        for (; _at < text.Length && char.IsAsciiDigit(text[_at]); _at++)
        {
            number = (int)Math.Min(((number ?? 0) * 10L) + text[_at] - '0', int.MaxValue);
        }

        return number;
    }

    private PatternTerm ReadAtom(int depth)
    {
        if (Take("^") || Take("$") || Take(@"\b") || Take(@"\B"))
        {
            return new PatternTerm.Anchor(text[_at - 1]);
        }
        if (Take(@"\A") || Take(@"\z"))
        {
            return new PatternTerm.Anchor(text[_at - 1] == 'A' ? '^' : '$');
        }
        if (Take("("))
        {
            return ReadGroup(depth);
        }
        if (Take("."))
        {
            return new PatternTerm.Characters(CharacterSet.Dot);
        }
        return new PatternTerm.Characters(Take("[") ? ReadClass() : ReadNamedSet() ?? ReadLiteral());
    }

    private CharacterSet ReadLiteral() => ReadCharacter() is var c && _ignoresCase ? new(Fold([(c, c)])) : CharacterSet.Of(c);

    // As in Java, only the letters of ASCII have two cases.
    private static List<(int First, int Last)> Fold(List<(int First, int Last)> ranges) =>
    [
        .. ranges.SelectMany(r => new (int First, int Last)[]
        {
            r, (Math.Max(r.First, 'a') - 32, Math.Min(r.Last, 'z') - 32), (Math.Max(r.First, 'A') + 32, Math.Min(r.Last, 'Z') + 32),
        }).Where(r => r.First <= r.Last),
    ];

    private PatternTerm ReadGroup(int depth)
    {
        bool isBehind = Take("?<=") || Take("?<!"), isLook = isBehind || Take("?=") || Take("?!"), isNegative = text[_at - 1] == '!';
        bool ignoredCase = _ignoresCase;
        if (!isLook && Take("?i:"))
        {
            _ignoresCase = true;
        }
        else if (!isLook && (Take("?<") || Take("?P<")))
        {
            ReadUntil('>');
        }
        else if (!isLook && !Take("?:") && Take("?"))
        {
            throw new FormatException("flags and this kind of group are not supported, except (?i)");
        }

        PatternTerm body = ReadChoice(depth + 1);
        _ignoresCase = ignoredCase;
        return !Take(")") ? throw new FormatException("a ( has no )") : isLook ? new PatternTerm.Look(body, isBehind, isNegative) : body;
    }

    private CharacterSet ReadClass()
    {
        bool isNegated = Take("^");
        List<(int, int)> ranges = [];
        uint categories = 0;
        while (!Take("]"))
        {
            if (ReadNamedSet() is { } named)
            {
                ranges.AddRange(named.Ranges);
                categories |= named.Categories;
                continue;
            }

            int first = ReadCharacter(), last = first;
            if (text.AsSpan(_at) is ['-', not ']', ..] and not ['-', '\\', 'd' or 'D' or 'w' or 'W' or 's' or 'S' or 'p' or 'P', ..] && Take("-"))
            {
                last = ReadCharacter();
            }

            ranges.Add(first <= last ? (first, last) : throw new FormatException("a range of characters is out of order"));
        }

        return new(_ignoresCase ? Fold(ranges) : ranges, categories, isNegated);
    }

    private CharacterSet? ReadNamedSet()
    {
        if (Take(@"\p{") || Take(@"\P{"))
        {
            bool isNegated = text[_at - 2] == 'P';
            string name = ReadUntil('}');
            return CharacterSet.OfPosix(name, isNegated) ?? CharacterSet.OfCategory(name, isNegated)
                ?? throw new FormatException(@"\p takes a general category, such as L or Nd");
        }

        CharacterSet? set = text.AsSpan(_at) is ['\\', char letter, ..] ? CharacterSet.OfEscape(letter) : null;
        _at += set is null ? 0 : 2;
        return set;
    }

    private int ReadCharacter()
    {
        if (!Take(@"\"))
        {
            return ReadRune();
        }

        int c = ReadRune();
        return c switch
        {
            'b' or 't' or 'n' or 'v' or 'f' or 'r' => '\b' + "btnvfr".IndexOf((char)c, StringComparison.Ordinal),
            '0' => 0,
            'c' => ReadRune() % 32,
            'x' => ReadHex(2),
            'u' when Take("{") => Hex(ReadUntil('}')),
            'u' => ReadHex(4) is var unit && char.IsHighSurrogate((char)unit) && text.AsSpan(_at) is ['\\', 'u', 'd' or 'D', ..] && Take(@"\u")
                ? 0x10000 + ((unit & 0x3FF) << 10) + (ReadHex(4) & 0x3FF)
                : unit,
            'k' or (>= '1' and <= '9') => throw new FormatException("backreferences are not supported, because their time has no bound"),
            _ => c < 128 && char.IsAsciiLetter((char)c) ? throw new FormatException($@"\{(char)c} is no escape of ECMA-262") : c,
        };
    }

    private int ReadRune()
    {
        Rune.DecodeFromUtf16(text.AsSpan(_at), out Rune rune, out int length);
        _at += length > 0 ? length : throw new FormatException("it ends too early");
        return rune.Value;
    }

    private int ReadHex(int length) =>
        (_at += length) <= text.Length ? Hex(text[(_at - length).._at]) : throw new FormatException("it ends too early");

    private static int Hex(string digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out int value) && value is >= 0 and <= 0x10FFFF
        ? value
        : throw new FormatException("an escape has no valid hexadecimal number");

    private string ReadUntil(char end)
    {
        int start = _at;
        _at = text.IndexOf(end, start) + 1;
        return _at > 0 ? text[start..(_at - 1)] : throw new FormatException($"a {end} is missing");
    }

    private bool Take(string word)
    {
        bool isNext = text.AsSpan(_at).StartsWith(word, StringComparison.Ordinal);
        _at += isNext ? word.Length : 0;
        return isNext;
    }
}

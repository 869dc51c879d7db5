using System.Globalization;

namespace StreamHouse.Schemas.Json;

/// <summary>The code points that one position of a pattern accepts.</summary>
internal sealed class CharacterSet
{
    /// <summary>The short names, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] CategoryNames =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    private static readonly CharacterSet Digit = new([('0', '9')]);

    private static readonly CharacterSet Space = new(
        [(9, 13), (32, 32), (0xA0, 0xA0), (0x1680, 0x1680), (0x2000, 0x200A), (0x2028, 0x2029), (0x202F, 0x202F), (0x205F, 0x205F), (0x3000, 0x3000),
            (0xFEFF, 0xFEFF)]);

    private readonly bool _isNegated;

    public CharacterSet(List<(int First, int Last)> ranges, uint categories = 0, bool isNegated = false)
    {
        ranges.Sort();
        int count = 0;
        for (int i = 0; i < ranges.Count; i++)
        {
            if (count > 0 && ranges[i].First <= ranges[count - 1].Last)
            {
                ranges[count - 1] = (ranges[count - 1].First, Math.Max(ranges[count - 1].Last, ranges[i].Last));
            }
            else
            {
                ranges[count++] = ranges[i];
            }
        }

        (Ranges, Categories, _isNegated) = ([.. ranges[..count]], categories, isNegated);
    }

    public static CharacterSet Dot { get; } = new([('\n', '\n'), ('\r', '\r'), (0x2028, 0x2029)], isNegated: true);

    public static CharacterSet Word { get; } = new([('0', '9'), ('A', 'Z'), ('_', '_'), ('a', 'z')]);

    /// <summary>Sorted, and without overlaps.</summary>
    public (int First, int Last)[] Ranges { get; }

    /// <summary>A bit for each <see cref="UnicodeCategory"/>.</summary>
    public uint Categories { get; }

    public static CharacterSet Of(int character) => new([(character, character)]);

    public static CharacterSet? OfEscape(char letter) => letter switch
    {
        'd' => Digit,
        'w' => Word,
        's' => Space,
        'D' or 'W' or 'S' => OfEscape(char.ToLowerInvariant(letter))!.Invert(),
        _ => null,
    };

    /// <summary>Returns one of Java's classes of ASCII, or null.</summary>
    public static CharacterSet? OfPosix(string name, bool isNegated)
    {
        string? ends = name switch
        {
            "Lower" => "az",
            "Upper" => "AZ",
            "Alpha" => "AZaz",
            "Digit" => "09",
            "Alnum" => "09AZaz",
            "XDigit" => "09AFaf",
            "ASCII" => "\0\x7f",
            "Punct" => "!/:@[`{~",
            "Graph" => "!~",
            "Print" => " ~",
            "Blank" => "\t\t  ",
            "Space" => "\t\r  ",
            _ => null,
        };
        CharacterSet? set = ends is null ? null : new([.. ends.Chunk(2).Select(pair => ((int)pair[0], (int)pair[1]))]);
        return isNegated ? set?.Invert() : set;
    }

    public static CharacterSet? OfCategory(string name, bool isNegated)
    {
        name = name is "Letter" or "Mark" or "Number" or "Punctuation" or "Symbol" ? name[..1] : name;
        uint bits = 0;
        for (int i = 0; i < CategoryNames.Length && name.Length > 0; i++)
        {
            bits |= CategoryNames[i].StartsWith(name, StringComparison.Ordinal) ? 1u << i : 0;
        }

        return bits == 0 ? null : new([], isNegated ? ~bits : bits);
    }

    public bool Contains(int character)
    {
        for (int low = 0, high = Ranges.Length - 1; low <= high;)
        {
            int middle = (low + high) / 2;
            if (character < Ranges[middle].First)
            {
                high = middle - 1;
            }
            else if (character > Ranges[middle].Last)
            {
                low = middle + 1;
            }
            else
            {
                return !_isNegated;
            }
        }

        return _isNegated != (Categories != 0 && ((Categories >> (int)CharUnicodeInfo.GetUnicodeCategory(character)) & 1) != 0);
    }

    private CharacterSet Invert() =>
        new([.. Ranges.Select(range => range.Last + 1).Prepend(0).Zip(Ranges.Select(range => range.First - 1).Append(0x10FFFF))]);
}

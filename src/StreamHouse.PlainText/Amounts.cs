using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamHouse.PlainText;

/// <summary>Splits a text into numbers with units, such as <c>1 h 30 min</c>.</summary>
internal static partial class Amounts
{
    /// <summary>The longest time, duration or size.</summary>
    public const int CharsMax = 100;

    /// <summary>Returns no amounts if the text has another form. Only the last unit can be empty.</summary>
    /// <exception cref="FormatException">A number has a decimal comma.</exception>
    public static (decimal Number, string Unit)[] Split(string text)
    {
        GroupCollection found = Sequence().Match(text.Length > CharsMax ? "" : text.Trim()).Groups;
        return [.. found["number"].Captures.Zip(found["unit"].Captures, (number, unit) => (NumberOf(text, number.Value), unit.Value))];
    }

    /// <summary>Multiplies and rounds.</summary>
    /// <exception cref="FormatException">The result is above <paramref name="max"/>.</exception>
    public static long Scale(string text, decimal number, long unit, long max) =>
        number <= (decimal)max / unit ? (long)Math.Round(number * unit) : throw Refuse(text, "is too large.");

    /// <summary>Writes a number with the largest unit that loses nothing. The last unit is 1.</summary>
    public static string Format(long number, (long Size, string Name)[] units)
    {
        (long size, string name) = number == 0 ? units[^1] : units.First(unit => number % unit.Size == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{number / size} {name}");
    }

    public static FormatException Refuse(string text, string cause) => new($"'{(text.Length > CharsMax ? text[..CharsMax] + "…" : text)}' {cause}");

    private static decimal NumberOf(string text, string digits) => digits.Contains(',') && !Grouped().IsMatch(digits)
        ? throw Refuse(text, "is ambiguous: a comma separates thousands. Write a fraction with a point, such as 1.5.")
        : decimal.TryParse(digits, NumberStyles.Number, CultureInfo.InvariantCulture, out decimal number)
            ? number : throw Refuse(text, "is too large.");

    [GeneratedRegex(@"^\+?((?<number>(?>[0-9][0-9,]*\.?[0-9]*|\.[0-9]+))\s*(?<unit>(?>\p{L}+)|$)\s*)+$", RegexOptions.ExplicitCapture)]
    private static partial Regex Sequence();

    [GeneratedRegex(@"^[1-9][0-9]{0,2}(,[0-9]{3})+(\.[0-9]*)?$")]
    private static partial Regex Grouped();
}

using System.Globalization;
using System.Text.RegularExpressions;
using StreamHouse.PlainText;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Reads the numbers and times of all forms. It refuses what could mean two things.</summary>
internal static partial class TypedValues
{
    /// <summary>Reads a whole number. A comma may only stand between groups of three digits, as the console writes them.</summary>
    /// <exception cref="FormatException">The text is no such number.</exception>
    public static long Whole(string text) =>
        WholeNumber().IsMatch(text)
        && long.TryParse(text, NumberStyles.Integer | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long n)
            ? n : throw new FormatException($"'{text}' is not a whole number.");

    /// <summary>Reads a time or an age. A person who types 15 or 1400 does not mean milliseconds since 1970.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static DateTimeOffset Time(string text, DateTimeOffset now) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number is > 0 and < 1_000_000
            ? throw new FormatException($"'{number}' is ambiguous. Write an age with its unit, such as {number}m, or a time such as 14:05.")
            : Times.Parse(text, now);

    /// <summary>Replaces an age or a time of day by the time that it means now. Any other text stays.</summary>
    public static string? FixTime(string? text, DateTimeOffset now)
    {
        try
        {
            return !string.IsNullOrWhiteSpace(text) && Time(text, now) is var time && time != Time(text, now.AddDays(1))
                ? Formats.ExactTime(time) : text;
        }
        catch (FormatException)
        {
            // The search reports it.
            return text;
        }
    }

    [GeneratedRegex(@"^\s*[+-]?([0-9]+|[0-9]{1,3}(,[0-9]{3})+)\s*$")]
    private static partial Regex WholeNumber();
}

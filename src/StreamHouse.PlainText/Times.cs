using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamHouse.PlainText;

/// <summary>
/// Reads times: a date, a time of today, an age, milliseconds since 1970, or <c>@</c> and seconds. Without a zone, a time is in UTC.
/// </summary>
internal static partial class Times
{
    /// <summary>The end of the year 9999.</summary>
    public const long MsMax = 253_402_300_799_999;

    private const string Expected = "is neither a duration such as 10m, nor a time such as 2026-01-31T12:00:00Z, nor milliseconds since 1970.";
    private const string LikeDate = "is ambiguous: it looks like a date, but a number counts milliseconds since 1970. Write a date as 2026-01-31.";
    private const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;

    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;
    private static readonly string[] DigitDates = ["yyyyMMdd", "ddMMyyyy", "MMddyyyy", "yyyyMMddHHmm", "yyyyMMddHHmmss"];
    private static readonly string[] OtherForms = ["yyyyMMdd'T'HHmmssK", "yyyyMMdd'T'HHmmK", "ddd MMM d HH:mm:ss 'GMT' yyyy"];

    /// <summary>Reads what a person has typed. Unlike <see cref="ParseMs"/>, it also doubts small numbers such as 2026.</summary>
    /// <exception cref="FormatException">The message quotes the text and names the cause.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now) => ParseMs(text, now) is <= MsMax and var ms
        ? DateTimeOffset.FromUnixTimeMilliseconds(text.Trim().Length > 6 ? ms : ms switch
        {
            > 0 and < 1000 => throw Amounts.Refuse(text, $"would be a time in 1970. For an age, add a unit, such as {ms}m."),
            (> 2000 and < 2100) or (> 200_000 and < 400_000) => throw Amounts.Refuse(text, LikeDate),
            _ => ms,
        })
        : throw Amounts.Refuse(text, Expected);

    /// <summary>Returns milliseconds since 1970. A number can lie beyond every calendar.</summary>
    /// <exception cref="FormatException">The message quotes the text and names the cause.</exception>
    public static long ParseMs(string text, DateTimeOffset now)
    {
        text = text.Length <= Amounts.CharsMax ? text.Trim() : throw Amounts.Refuse(text, Expected);
        if (long.TryParse(text, NumberStyles.None, Culture, out long ms))
        {
            return Doubt(ms) is { } doubt ? throw Amounts.Refuse(text, doubt) : ms;
        }
        if (text is ['@', .. var count] && Amounts.Split(count) is [(var seconds, "")])
        {
            return Amounts.Scale(text, seconds, 1000, MsMax);
        }
        if (Age().Match(text) is { Success: true } age)
        {
            return Math.Max(0, now.ToUnixTimeMilliseconds() - (long)Durations.Parse(age.Groups["length"].Value).TotalMilliseconds);
        }
        return (text.Equals("now", StringComparison.OrdinalIgnoreCase) ? now : ParseDate(text, now)).ToUnixTimeMilliseconds();
    }

    /// <summary>Says why a number is probably not milliseconds since 1970. Returns null if it is.</summary>
    public static string? Doubt(long ms) => ms switch
    {
        >= 1_000_000_000_000 and < 10_000_000_000_000 => null,
        >= 900_000_000 and < 10_000_000_000 =>
            $"looks like seconds since 1970, but a number counts milliseconds. Write {ms * 1000} or {Format(ms * 1000)}.",
        >= 1_000_000_000_000_000 and < 4_000_000_000_000_000 => $"looks like microseconds, but a number counts milliseconds. Write {ms / 1000}.",
        >= 1_000_000_000_000_000_000 and < 4_000_000_000_000_000_000 =>
            $"looks like nanoseconds, but a number counts milliseconds. Write {ms / 1_000_000}.",
        >= 1_000_000 when IsDate(ms.ToString("D8", Culture)) => LikeDate,
        _ => null,
    };

    /// <summary>Writes ISO 8601 in UTC with milliseconds. Returns an empty text for a number that is no time, such as -1.</summary>
    public static string Format(long ms) =>
        ms is < 0 or > MsMax ? "" : DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", Culture);

    private static bool IsDate(string digits) =>
        DigitDates.Any(form => DateTime.TryParseExact(digits, form, Culture, Utc, out DateTime date) && date.Year is > 2000 and < 2100);

    private static DateTimeOffset ParseDate(string text, DateTimeOffset now)
    {
        string plain = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Replace("UTC", "GMT", StringComparison.OrdinalIgnoreCase)
            .Replace("GMT+", "+", StringComparison.Ordinal).Replace("GMT-", "-", StringComparison.Ordinal);
        if (TimeOfDay().IsMatch(plain))
        {
            plain = string.Create(Culture, $"{now.UtcDateTime:yyyy-MM-dd} {plain}");
        }
        else if (MonthName().IsMatch(plain))
        {
            // Without a whole year, the library takes the day for the year, or for the hour.
            plain = WholeYear().IsMatch(plain) ? plain
                : DayAndMonth().Match(plain) is { Success: true } day ? plain.Insert(day.Length, $" {now.UtcDateTime.Year}")
                : throw Amounts.Refuse(text, "is ambiguous without a year of four digits. Write a date as 2026-01-31.");
        }
        else if (!NamesItsOrder().IsMatch(plain))
        {
            plain = YearLast().IsMatch(plain) ? YearLast().Replace(plain, date => PutYearFirst(text, date)) : throw Amounts.Refuse(text, Expected);
        }
        return DateTimeOffset.TryParse(plain, Culture, Utc, out DateTimeOffset time)
            || DateTimeOffset.TryParseExact(plain, OtherForms, Culture, Utc | DateTimeStyles.AllowInnerWhite, out time)
            ? time : throw Amounts.Refuse(text, ZoneName().IsMatch(plain) ? $"{Expected} Write a zone as an offset, such as +01:00." : Expected);
    }

    private static string PutYearFirst(string text, Match date)
    {
        (int first, int second, string year) =
            (int.Parse(date.Groups[1].Value, Culture), int.Parse(date.Groups[2].Value, Culture), date.Groups[3].Value);
        if (year.Length == 2)
        {
            // Only a day in the middle tells where the year is.
            return second > 12 ? date.Value : throw Amounts.Refuse(text, "is ambiguous: the year has two digits. Write a date as 2026-01-31.");
        }
        (string monthFirst, string dayFirst) = ($"{year}-{first:D2}-{second:D2}", $"{year}-{second:D2}-{first:D2}");
        return first > 12 ? dayFirst : second > 12 || first == second ? monthFirst
            : throw Amounts.Refuse(text, $"is ambiguous: the day or the month can come first. Write {dayFirst} or {monthFirst}.");
    }

    // 1798302700s is meant as a time. As an age it would be near 1970.
    [GeneratedRegex(
        @"^(?![0-9]{10}(\.[0-9]*)?\s*s|[0-9]{13})(now\s*-|-)?\s*"
            + @"(?<length>([0-9.,]+\s*(?!mar|may|sep|dec|st\b)[wdhmsuy\u00B5\u03BC][a-z]*\s*)+|P[0-9.WDTHMS]+)(\sago)?$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Age();

    [GeneratedRegex(@"^[0-9]{1,2}((:[0-9]{2}){1,2}(\.[0-9]+)?( ?[ap]m)?| ?[ap]m) ?(Z|GMT|[+-][0-9:]+)?$", RegexOptions.IgnoreCase)]
    private static partial Regex TimeOfDay();

    [GeneratedRegex(@"(^| )[0-9]{4}[-/. ] ?[0-9]+[-/. ]|^[0-9]{4}[-/][0-9]{2}$|^[0-9]{8}T|^[0-9]{2}/[0-9]{4}$")]
    private static partial Regex NamesItsOrder();

    [GeneratedRegex("jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec", RegexOptions.IgnoreCase)]
    private static partial Regex MonthName();

    [GeneratedRegex(@"(?<![0-9]|:[0-9]{2}\.)(19|2[0-9])[0-9]{2}(?![0-9])")]
    private static partial Regex WholeYear();

    [GeneratedRegex(@"^([0-9]{1,2}\.? [a-z]+|[a-z]+ [0-9]{1,2})(?=$|,? [0-9]{1,2}:)", RegexOptions.IgnoreCase)]
    private static partial Regex DayAndMonth();

    [GeneratedRegex(@"(?<![0-9:])([0-9]{1,2})[-/. ] ?([0-9]{1,2})[-/. ] ?([0-9]{4}|[0-9]{2})(?![0-9:])")]
    private static partial Regex YearLast();

    [GeneratedRegex(@" (?!GMT)[A-Z]{2,3}T\b")]
    private static partial Regex ZoneName();
}

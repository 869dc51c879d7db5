using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamHouse.PlainText;

/// <summary>Reads durations: <c>500ms</c>, <c>1h30m</c>, <c>3 d 4 h</c>, <c>2 weeks</c>, <c>01:30:00</c> and <c>PT1H30M</c>.</summary>
internal static partial class Durations
{
    private const string Expected = "is not a duration such as 500ms, 10s, 5m or 1h30m.";

    private static readonly (long, string)[] UnitsMs = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1000, "s"), (1, "ms")];

    /// <param name="text">The text.</param>
    /// <param name="bareUnit">The unit of a number without one. If it is empty, only 0 needs no unit.</param>
    /// <exception cref="FormatException">The message quotes the text and names the cause.</exception>
    public static TimeSpan Parse(string text, string bareUnit = "")
    {
        if (text.Contains(':'))
        {
            return ParseClock(text.Trim());
        }
        (decimal Number, string Unit)[] amounts = Amounts.Split(
            Iso().IsMatch(text) ? string.Concat(text.ToLowerInvariant().Where(c => c is not ('p' or 't'))) : text);
        if (amounts is [(var bare, "")])
        {
            amounts[0].Unit = bare == 0 ? "s" : bareUnit;
        }
        (long ticks, long before) = (0, long.MaxValue);
        foreach ((decimal number, string name) in amounts)
        {
            long unit = TicksOf(name);
            if (unit == 0 || unit >= before)
            {
                throw Amounts.Refuse(text, $"{Expected} {(unit > 0 ? "Write each unit once, the largest first." : Explain(name))}");
            }
            (ticks, before) = (ticks + Amounts.Scale(text, number, unit, long.MaxValue - ticks), unit);
        }
        return amounts.Length > 0 ? TimeSpan.FromTicks(ticks) : throw Amounts.Refuse(text, Expected);
    }

    /// <summary>Writes milliseconds exactly, such as <c>7 d</c> or <c>90 min</c>.</summary>
    public static string Format(long ms) => Amounts.Format(ms, UnitsMs);

    // For three parts, TryParse would read 24:00:00 as 24 days.
    private static TimeSpan ParseClock(string text) => text.AsSpan().Count(':') switch
    {
        _ when !char.IsAsciiDigit(text[0]) => throw Amounts.Refuse(text, Expected),
        1 => throw Amounts.Refuse(text, "is ambiguous: it can begin with hours or with minutes. Write units, such as 1h30m."),
        2 when TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out TimeSpan time) => time,
        3 when TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out TimeSpan time) => time,
        _ => throw Amounts.Refuse(text, $"{Expected} In hh:mm:ss, the hours end at 23."),
    };

    private static long TicksOf(string unit) => unit == "M" ? 0 : unit.ToLowerInvariant() switch
    {
        "us" or "\u00B5s" or "\u03BCs" => TimeSpan.TicksPerMicrosecond,
        "ms" or "msec" or "millis" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
        "d" or "day" or "days" => TimeSpan.TicksPerDay,
        "w" or "week" or "weeks" => 7 * TimeSpan.TicksPerDay,
        _ => 0,
    };

    private static string Explain(string unit) => unit.ToLowerInvariant() switch
    {
        "" => "A number needs its unit.",
        "m" => "M is ambiguous: write min for minutes, and months as days.",
        "mo" or "month" or "months" or "y" or "yr" or "year" or "years" => "Months and years differ in length, so write days.",
        _ => "The units are w, d, h, m, s and ms.",
    };

    [GeneratedRegex(@"^\s*P([0-9.]+[WD])*(T([0-9.]+[HMS])+)?\s*$", RegexOptions.IgnoreCase)]
    private static partial Regex Iso();
}

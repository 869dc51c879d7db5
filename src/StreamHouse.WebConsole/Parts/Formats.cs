using System.Globalization;
using StreamHouse.Client.Topics;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Writes figures the same way on all pages. Times are in UTC.</summary>
internal static class Formats
{
    /// <summary>Stands for a figure that is not known.</summary>
    public const string None = "–";

    private const int NamesMax = 3;

    private static readonly string[] ByteUnits = [" B", " kB", " MB", " GB", " TB", " PB"];
    private static readonly string[] CountUnits = ["", "k", "M", "G", "T"];

    /// <summary>An exact number, such as 1,234,567.</summary>
    public static string Number(long value) => value.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Such as 1,234, "at least 1,234" or "unknown".</summary>
    public static string AtLeast(long known, bool isPartial) => Figures.AtLeast(known, isPartial, "N0");

    /// <summary>Such as 1 topic or 1,234 topics.</summary>
    public static string Count(long count, string thing) => $"{Number(count)} {thing}{(count == 1 ? "" : "s")}";

    /// <summary>Such as "a, b, c and 2 more".</summary>
    /// <param name="names">The names, or the first of them.</param>
    /// <param name="total">The number of all names, if the list has only the first.</param>
    public static string Names(IReadOnlyList<string> names, int total = 0, int namedMax = NamesMax)
    {
        int others = Math.Max(total, names.Count) - namedMax;
        return string.Join(", ", names.Take(namedMax)) + (others > 0 ? $" and {Number(others)} more" : "");
    }

    /// <summary>A rounded number, such as 1.23M.</summary>
    public static string Compact(double value) => Scale(value, CountUnits);

    /// <summary>Such as 1.23 MB.</summary>
    public static string Bytes(double bytes) => Scale(Math.Round(bytes), ByteUnits);

    /// <summary>Such as 1.23 MB/s.</summary>
    public static string ByteRate(double perSecond) => double.IsFinite(perSecond) ? $"{Bytes(perSecond)}/s" : None;

    /// <summary>Such as 12.3k/s.</summary>
    public static string Rate(double perSecond) => double.IsFinite(perSecond) ? $"{Compact(perSecond)}/s" : None;

    /// <summary>Such as 250 µs, 1.2 ms or 3.5 h.</summary>
    public static string Duration(TimeSpan time) => time.Duration().TotalSeconds switch
    {
        0 => "0 ms",
        < 0.0009995 => $"{Round(time.TotalMicroseconds)} µs",
        < 0.9995 => $"{Round(time.TotalMilliseconds)} ms",
        < 120 => $"{Round(time.TotalSeconds)} s",
        < 7200 => $"{Round(time.TotalMinutes)} min",
        < 172_800 => $"{Round(time.TotalHours)} h",
        _ => $"{Round(time.TotalDays)} d",
    };

    /// <summary>Such as 2026-03-01 14:05:09.</summary>
    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Such as 2026-03-01 14:05:09.123.</summary>
    public static string ExactTime(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

    /// <summary>Such as "4 min ago".</summary>
    public static string Age(DateTimeOffset time, DateTimeOffset now) => (now - time) switch
    {
        { TotalSeconds: < 1 } => "just now",
        { TotalSeconds: < 120 } age => $"{(int)age.TotalSeconds} s ago",
        { TotalMinutes: < 120 } age => $"{(int)age.TotalMinutes} min ago",
        { TotalHours: < 48 } age => $"{(int)age.TotalHours} h ago",
        var age => $"{(int)age.TotalDays} d ago",
    };

    /// <summary>Such as 14:05:09.</summary>
    public static string TimeOfDay(DateTimeOffset time) => time.UtcDateTime.ToString("HH:mm:ss", CultureInfo.InvariantCulture);

    private static string Scale(double value, string[] units)
    {
        int unit = 0;
        for (; Math.Abs(value) >= 999.5 && unit < units.Length - 1; unit++)
        {
            value /= 1000;
        }
        return double.IsFinite(value) ? Round(value) + units[unit] : None;
    }

    private static string Round(double value) =>
        value.ToString(Math.Abs(value) switch { < 10 => "0.##", < 100 => "0.#", _ => "#,0" }, CultureInfo.InvariantCulture);
}

namespace StreamHouse.WebConsole.Parts;

/// <summary>The periods that the live charts offer, as values of the parameter <c>minutes</c>.</summary>
internal static class Periods
{
    public static IReadOnlyList<(string Text, string? Value)> Options { get; } = [("1 min", "1"), ("5 min", null), ("15 min", "15")];

    /// <summary>Returns the minutes of a parameter. A value that is not offered means the default.</summary>
    public static int MinutesOf(string? value) => value switch { "1" => 1, "15" => 15, _ => 5 };

    /// <summary>Returns the time of the first point of a period. A point stands for the two seconds before it.</summary>
    public static DateTimeOffset StartOf(string? value, DateTimeOffset end) => end.AddMinutes(-MinutesOf(value)).AddSeconds(2);

    /// <summary>Returns the option that <see cref="MinutesOf"/> uses.</summary>
    public static string? Chosen(string? value) => value is "1" or "15" ? value : null;
}

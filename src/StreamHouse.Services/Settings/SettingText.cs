using System.Globalization;
using System.Numerics;
using StreamHouse.PlainText;

namespace StreamHouse.Services.Settings;

/// <summary>Converts settings from and to text: numbers, names, and durations such as <c>250ms</c>, <c>5m</c> or <c>hh:mm:ss</c>.</summary>
internal static class SettingText
{
    /// <summary>Whether a setting can have this type.</summary>
    public static bool Supports(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsEnum || type == typeof(string) || type == typeof(int) || type == typeof(long) || type == typeof(double) || type == typeof(bool)
            || type == typeof(TimeSpan);
    }

    /// <summary>Parses a value. The type must be one that <see cref="Supports"/> accepts.</summary>
    /// <exception cref="FormatException">The text is not a value of the type. The message says what is expected.</exception>
    public static object Parse(Type type, string text)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string))
        {
            return text;
        }
        if (type == typeof(int))
        {
            return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) ? number : throw NoInteger(text);
        }
        if (type == typeof(long))
        {
            return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : throw NoInteger(text);
        }
        if (type == typeof(double))
        {
            return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && double.IsFinite(number)
                ? number : throw Expected(text, "a number");
        }
        if (type == typeof(bool))
        {
            return text == "1" || (text != "0" && (bool.TryParse(text, out bool flag) ? flag : throw Expected(text, "true or false")));
        }
        if (type == typeof(TimeSpan))
        {
            return ParseDuration(text);
        }
        if (type.IsEnum)
        {
            return text.All(char.IsAsciiLetterOrDigit) && !char.IsAsciiDigit(text.FirstOrDefault()) && Enum.TryParse(type, text, ignoreCase: true, out object? member) && Enum.IsDefined(type, member)
                ? member : throw Expected(text, "one of " + string.Join(", ", Enum.GetNames(type)));
        }
        throw new NotSupportedException($"Settings cannot have the type {type.Name}.");
    }

    /// <summary>Formats a value as in a settings file. Null becomes empty text.</summary>
    public static string Format(object? value) => value switch
    {
        null => "",
        TimeSpan duration => FormatDuration(duration),
        bool flag => flag ? "true" : "false",
        IFormattable formattable => formattable.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };

    // In the settings of .NET programs, 01:30 has a fixed meaning: hours and minutes.
    private static TimeSpan ParseDuration(string text) => Durations.Parse(text.AsSpan().Count(':') == 1 ? $"{text.TrimEnd()}:00" : text);

    private static string FormatDuration(TimeSpan duration)
    {
        (string unit, long ticks)[] units =
            [("d", TimeSpan.TicksPerDay), ("h", TimeSpan.TicksPerHour), ("m", TimeSpan.TicksPerMinute), ("s", TimeSpan.TicksPerSecond), ("ms", TimeSpan.TicksPerMillisecond)];
        if (duration == TimeSpan.Zero)
        {
            return "0s";
        }
        foreach ((string unit, long ticks) in units)
        {
            if (duration.Ticks > 0 && duration.Ticks % ticks == 0)
            {
                return (duration.Ticks / ticks).ToString(CultureInfo.InvariantCulture) + unit;
            }
        }
        return duration.ToString("c", CultureInfo.InvariantCulture);
    }

    private static FormatException NoInteger(string text) =>
        BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            ? new($"'{text}' is too large or too small.") : Expected(text, "a whole number");

    private static FormatException Expected(string text, string what) => new($"'{text}' is not {what}.");
}

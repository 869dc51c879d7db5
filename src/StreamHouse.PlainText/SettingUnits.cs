using System.Globalization;

namespace StreamHouse.PlainText;

/// <summary>Reads and writes the values of Kafka's settings and quotas with units. The name tells what the stored number counts.</summary>
internal static class SettingUnits
{
    private const string NoLimit = "no limit";

    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    public static bool IsDuration(string name) => name.EndsWith(".ms", StringComparison.Ordinal);

    public static bool IsSize(string name) => name.EndsWith(".bytes", StringComparison.Ordinal);

    public static bool IsRate(string name) => name.EndsWith("_byte_rate", StringComparison.Ordinal);

    /// <summary>Turns a duration or a size into its number. Other values stay as they are, for the setting's own check.</summary>
    /// <exception cref="FormatException">The value begins with a number, but its unit is wrong.</exception>
    public static string ToStored(string name, string value)
    {
        string text = value.Trim();
        if ((IsDuration(name) || name == "retention.bytes") && text.ToLowerInvariant() is NoLimit or "unlimited" or "forever")
        {
            return NoLimitOf(name).ToString(Culture);
        }
        return text is [] or ['-', ..] || text.TrimStart('+').All(char.IsAsciiDigit) || !text.Any(char.IsAsciiDigit) ? value
            : IsDuration(name) && Amounts.Split(text) is [({ Scale: > 0 }, "ms")]
                ? throw Amounts.Refuse(text, "is ambiguous: milliseconds take no point here.")
            : IsDuration(name) ? Math.Ceiling((decimal)Durations.Parse(text).Ticks / TimeSpan.TicksPerMillisecond).ToString(Culture)
            : IsSize(name) ? Sizes.Parse(text).ToString(Culture)
            : IsRate(name) ? Sizes.ParseRate(text).ToString(Culture)
            : value;
    }

    /// <summary>Reads the value of a quota.</summary>
    /// <exception cref="FormatException">It is neither a number nor a rate of bytes.</exception>
    public static double ToQuota(string name, string value) =>
        double.TryParse(value, NumberStyles.Float, Culture, out double number)
            && !(IsRate(name) && value is [.., '.', _, _, >= '0' and <= '9'] && number < 1000) ? number
            : IsRate(name) ? Sizes.ParseRate(value) : throw Amounts.Refuse(value, "is not a number.");

    /// <summary>Writes a stored value so that <see cref="ToStored"/> returns exactly the same.</summary>
    public static string ToTyped(string name, string stored) => !long.TryParse(stored, NumberStyles.Integer, Culture, out long number) ? stored
        : (IsDuration(name) || name == "retention.bytes") && number == NoLimitOf(name) ? NoLimit
        : number is < 0 or > Times.MsMax ? stored
        : IsDuration(name) ? Durations.Format(number)
        : IsSize(name) ? Sizes.Format(number)
        : IsRate(name) ? $"{Sizes.Format(number)}/s"
        : stored;

    private static long NoLimitOf(string name) => name is "retention.ms" or "retention.bytes" ? -1 : long.MaxValue;
}

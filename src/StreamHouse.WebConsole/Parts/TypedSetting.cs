using System.Globalization;
using StreamHouse.PlainText;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Reads the value of a setting from a form.</summary>
internal static class TypedSetting
{
    /// <summary>Beside "7 d", a person who types 3 does not mean milliseconds. So a small number needs its unit.</summary>
    /// <exception cref="FormatException">The unit is missing or wrong.</exception>
    public static string ToStored(string name, string typed)
    {
        if (int.TryParse(typed, CultureInfo.InvariantCulture, out int number) && number is > 0 and < 1000 && UnitsOf(name) is var (large, small))
        {
            throw new FormatException($"'{number}' is ambiguous without a unit. Write it as {number} {large} or {number} {small}, for example.");
        }
        string stored = SettingUnits.ToStored(name, typed);
        if (UnitsOf(name) is not null && long.TryParse(stored, CultureInfo.InvariantCulture, out long negative) && negative < -1)
        {
            throw new FormatException("The value must not be negative.");
        }
        if (UnitsOf(name) is var (unit, _) && !stored.Any(char.IsAsciiDigit))
        {
            throw new FormatException($"Write a number and its unit, such as 3 {unit}.");
        }
        return stored;
    }

    private static (string, string)? UnitsOf(string name) =>
        SettingUnits.IsDuration(name) ? ("d", "ms") : SettingUnits.IsSize(name) || SettingUnits.IsRate(name) ? ("MB", "B") : null;
}

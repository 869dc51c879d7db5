using System.Globalization;

namespace StreamHouse.WebConsole.Topics;

/// <summary>Reads a number of partitions that a person has typed. The server knows the upper limit.</summary>
internal static class PartitionCount
{
    public const string Rule = "Enter a whole number, 1 or more.";

    /// <summary>Returns null if the text breaks the <see cref="Rule"/>.</summary>
    public static int? Parse(string text) =>
        int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out int count) && count > 0 ? count : null;
}

using System.Globalization;

namespace StreamHouse.Client.Topics;

/// <summary>Writes figures that may be incomplete, in the same words for the console and for streamctl.</summary>
internal static class Figures
{
    /// <summary>Such as <c>12</c>, <c>at least 12</c> or <c>unknown</c>.</summary>
    /// <param name="format">The format of the number.</param>
    public static string AtLeast(long known, bool isPartial, string format = "D") =>
        !isPartial ? known.ToString(format, CultureInfo.InvariantCulture)
        : known > 0 ? $"at least {known.ToString(format, CultureInfo.InvariantCulture)}"
        : "unknown";
}

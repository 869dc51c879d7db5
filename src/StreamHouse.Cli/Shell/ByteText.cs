using System.Globalization;

namespace StreamHouse.Cli.Shell;

/// <summary>Formats sizes for people.</summary>
internal static class ByteText
{
    /// <summary>Formats a number of bytes. From 1024 on, uses KiB, MiB or GiB with one decimal.</summary>
    public static string Format(double bytes) => bytes switch
    {
        < 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes:0} B"),
        < 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024:0.0} KiB"),
        < 1024 * 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (1024 * 1024):0.0} MiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / (1024 * 1024 * 1024):0.0} GiB"),
    };

    /// <summary>Formats bytes per second.</summary>
    public static string FormatRate(double bytesPerSecond) => $"{Format(bytesPerSecond)}/s";
}

using System.Globalization;
using StreamHouse.Client;

namespace StreamHouse.Cli.Segments;

/// <summary>Shows what compression saves in a segment. It is unknown for segments of older servers.</summary>
internal static class SegmentSavings
{
    private const string Unknown = "-";

    /// <summary>The size without compression, in bytes.</summary>
    public static string Uncompressed(SegmentInfo segment) => segment.UncompressedLength?.ToString(CultureInfo.InvariantCulture) ?? Unknown;

    /// <summary>The saved share of that size. Negative if compression made the records larger.</summary>
    public static string Percent(SegmentInfo segment) => segment.UncompressedLength is { } bytes and > 0
        ? string.Create(CultureInfo.InvariantCulture, $"{100.0 * (bytes - segment.Length) / bytes:0} %")
        : Unknown;

    /// <summary>The codecs of the batches.</summary>
    public static string Codec(SegmentInfo segment) => segment.Codecs.Count == 0 ? Unknown : string.Join(',', segment.Codecs);
}

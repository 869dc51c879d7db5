using System.Globalization;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>
/// Derives the memory limits of the server's parts from <c>MemoryBytesMax</c>. The documented defaults of the parts belong to 512 MiB. With another
/// limit, they grow and shrink in proportion.
/// </summary>
internal static class MemoryShares
{
    private const long UsualBytes = 512L << 20;

    private static readonly HashSet<string> Keys = new(StringComparer.Ordinal)
    {
        "Kafka:RequestsBytesMax", "Kafka:FetchesBytesMax", "Http:BodiesBytesMax", "Broker:PooledBytesMax", "Groups:MemoryBytesMax",
        "Tail:UntieredBytesMax", "Tail:RetainedBytesMax", "Tail:WaitingBytesMax", "SegmentCache:BytesMax", "SegmentCache:TableBytesMax",
        "Merging:MemoryBytesMax", "Compaction:KeyMapBytesMax", "Grpc:BuffersBytesMax", "Grpc:RequestsBytesMax", "Quorum:UntieredBytesMax",
    };

    /// <summary>The limit without a setting: half of the memory available to .NET, which is 3/4 of a container's limit. At most 512 MiB.</summary>
    public static long AutomaticBytes => Math.Min(UsualBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2);

    /// <summary>Returns the default of a memory limit in a process with <paramref name="memoryBytes"/>. Null for other settings.</summary>
    public static long? DefaultOf(Setting setting, long memoryBytes)
    {
        if (!Keys.Contains(setting.Key))
        {
            return null;
        }
        long usual = long.Parse(setting.DefaultText, CultureInfo.InvariantCulture);
        (long minimum, long maximum) = setting.Limits;
        return Math.Clamp((long)(usual * (double)memoryBytes / UsualBytes), minimum, maximum);
    }
}

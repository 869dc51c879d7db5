using System.Globalization;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>
/// Derives the memory limits of the server's parts from <c>MemoryBytesMax</c>. The documented defaults of the parts belong to 512 MiB. With another
/// limit, they grow and shrink in proportion. The limits of what clients create lie beside that memory, and shrink only in a small process.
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

    // The bytes of the process's memory that each unit of a limit needs. Only what is new is checked, so a store that is past a limit still opens.
    private static readonly Dictionary<string, int> Demands = new(StringComparer.Ordinal)
    {
        ["Broker:DecompressedBatchBytesMax"] = 24,
        ["Queues:StateBytesMax"] = 8,
        ["Regions:StateBytesMax"] = 8,
        ["Registry:BytesMax"] = 16,
        ["Tail:ProducersMax"] = 16 << 10,
        ["Topics:PartitionsMax"] = 32 << 10,
    };

    /// <summary>The limit without a setting: half of the memory available to .NET, which is 3/4 of a container's limit. At most 512 MiB.</summary>
    public static long AutomaticBytes => Math.Min(UsualBytes, ProcessMemory.Bytes / 2);

    /// <summary>Returns the default of a memory limit in a process with <paramref name="memoryBytes"/>. Null for other settings.</summary>
    public static long? DefaultOf(Setting setting, long memoryBytes) => DefaultOf(setting, memoryBytes, ProcessMemory.Bytes);

    /// <summary>Does the same for a process in which .NET may use <paramref name="processBytes"/>.</summary>
    public static long? DefaultOf(Setting setting, long memoryBytes, long processBytes)
    {
        if (!Demands.TryGetValue(setting.Key, out int demand) && !Keys.Contains(setting.Key))
        {
            return null;
        }
        long usual = long.Parse(setting.DefaultText, CultureInfo.InvariantCulture);
        (long minimum, long maximum) = setting.Limits;
        long share = demand > 0 ? Math.Min(usual, processBytes / demand) : (long)(usual * (double)memoryBytes / UsualBytes);
        return Math.Clamp(share, minimum, maximum);
    }
}

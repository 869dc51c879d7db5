using StreamHouse.Services.Budgets;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>Turns the <see cref="MemoryBudget"/> into the defaults of settings. <c>MemoryBytesMax</c> scales the shares for traffic.</summary>
internal static class MemoryShares
{
    private const long UsualBytes = 512L << 20;

    private static readonly Dictionary<string, MemoryShare> BySetting = MemoryBudget.Shares.ToDictionary(share => share.Name, StringComparer.Ordinal);

    /// <summary>The value of <c>MemoryBytesMax</c> that leaves the budget as it is: half of the memory available to .NET, but at most 512 MiB.</summary>
    public static long AutomaticBytes => AutomaticBytesOf(ProcessMemory.Bytes);

    /// <summary>Does the same for a process in which .NET may use <paramref name="processBytes"/>.</summary>
    public static long AutomaticBytesOf(long processBytes) => Math.Min(UsualBytes, processBytes / 2);

    /// <summary>Returns the default of a memory limit in a process with <paramref name="memoryBytes"/>. Null for other settings.</summary>
    public static long? DefaultOf(Setting setting, long memoryBytes) => DefaultOf(setting, memoryBytes, ProcessMemory.Bytes);

    /// <summary>Does the same for a process in which .NET may use <paramref name="processBytes"/>.</summary>
    public static long? DefaultOf(Setting setting, long memoryBytes, long processBytes)
    {
        if (!BySetting.TryGetValue(setting.Key, out MemoryShare? share))
        {
            return null;
        }
        long limit = MemoryBudget.LimitOf(share, processBytes);
        long scaled = share.IsForTraffic ? (long)(limit * ((double)memoryBytes / AutomaticBytesOf(processBytes))) : limit;
        (long minimum, long maximum) = setting.Limits;
        return Math.Clamp(Math.Max(scaled, Math.Min(limit, share.Floor)), minimum, maximum);
    }

    /// <summary>A gRPC connection takes more memory than one of HTTP, so its default limit is lower. A given value counts for both.</summary>
    public static int GrpcConnectionsOf(ServerSettings settings, long processBytes) =>
        settings.InForce.Any(static s => s is { Setting.Key: nameof(ServerOptions.ConnectionsMax), Source.Length: > 0 })
            ? settings.Get<ServerOptions>().ConnectionsMax
            : (int)MemoryBudget.LimitOf(MemoryBudget.GrpcConnections, processBytes);

    /// <summary>Returns the default, but at most a part of what a large process with the same <paramref name="memoryBytes"/> would get.</summary>
    public static long PartOf(Setting setting, long memoryBytes, int parts) =>
        Math.Min(DefaultOf(setting, memoryBytes)!.Value, DefaultOf(setting, memoryBytes / parts, MemoryBudget.UsualBytes)!.Value);
}

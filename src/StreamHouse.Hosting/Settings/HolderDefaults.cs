using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>The defaults that follow from other settings. A holder also keeps its partners' tails, so its own must be shorter.</summary>
internal static class HolderDefaults
{
    /// <summary>Returns null if the setting keeps its usual default.</summary>
    /// <param name="setting">A setting that was not given.</param>
    /// <param name="bound">The records of the sections before it.</param>
    /// <param name="memoryBytes">The memory of the process.</param>
    public static object? Of(Setting setting, IEnumerable<object> bound, long memoryBytes) => setting.Key switch
    {
        "Quorum:ReplaceAfter" => bound.OfType<ClusterOptions>().Single().ReplaceAfter,
        "Quorum:FactorDefault" when bound.OfType<ServerOptions>().Single().IsCluster && bound.OfType<ClusterOptions>().Single().Voters == 5 => 5,
        "Tail:RetainedBytesMax" when Holds(bound) => MemoryShares.PartOf(setting, memoryBytes, 4),
        "Kafka:RequestsBytesMax" when Holds(bound) => MemoryShares.PartOf(setting, memoryBytes, 2),
        "LocalUploads:FlushBytes" when Holds(bound) => 8 << 20,
        _ => null,
    };

    private static bool Holds(IEnumerable<object> bound) =>
        bound.Any(static record => record is ClusterOptions { HoldsReplicas: true } or ServerOptions { IsCluster: true, IsApiServer: false });
}

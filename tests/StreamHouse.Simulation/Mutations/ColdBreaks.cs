using StreamHouse.Simulation.Cold;
using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of cold servers.</summary>
internal static class ColdBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(ServeCacheWithoutManifest, "ManifestCache", "age > Math.Min(config.DeleteRetentionMs / 10, CompactedAgeMaxMs)", "false"),
        new(RedirectFromCold, "ColdRedirects", "IsLeaving is not null", "false"),
        new(StallOnColdServer, "ColdRedirects", "IsLeaving?.Invoke() ?? false", "false"),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(ServeCacheWithoutManifest, "serve cached slices that the manifest lacks", ColdFleet.Title, 1, 30),
        DeliberateBreak.Engine(RedirectFromCold, "redirect from a cold server", ColdFleet.Title, 1, 5),
        DeliberateBreak.Engine(StallOnColdServer, "keep readers without the bucket", ColdFleet.Title, 2, 10),
    ];
}

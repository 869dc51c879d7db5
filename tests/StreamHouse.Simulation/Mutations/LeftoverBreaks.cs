using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The leaks that only the audit of leftovers notices.</summary>
internal static class LeftoverBreaks
{
    private const string Mixed = "mixed without queues";

    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(LeakObjects, "ObjectCollector", "await _objects.DeleteAsync(pending.Key, ct);", ""),
        new(LeakRows, "LeftoverSweep", "await store.ForgetDeletedGroupsAsync(gone, ct);", ""),
        new(LeakMemory, "LogWriter", "_lastIndexes.Remove(_ended[i]);", ""),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(LeakObjects, "leaves deleted objects in the store", Mixed, 1, 10),
        DeliberateBreak.Engine(LeakRows, "leaves the groups of deleted topics in the metadata", Mixed, 1, 10),
        DeliberateBreak.Engine(LeakMemory, "leaves the groups of deleted topics in memory", Mixed, 1, 10),
    ];
}

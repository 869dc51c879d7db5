using StreamHouse.Simulation.Mutations.Patching;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of cold servers.</summary>
internal static class ColdBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } = [];

    public static IReadOnlyList<DeliberateBreak> All { get; } = [];
}

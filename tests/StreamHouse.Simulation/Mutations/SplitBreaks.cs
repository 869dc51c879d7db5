using StreamHouse.Simulation.Mutations.Patching;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of splits.</summary>
internal static class SplitBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } = [];

    public static IReadOnlyList<DeliberateBreak> All { get; } = [];
}

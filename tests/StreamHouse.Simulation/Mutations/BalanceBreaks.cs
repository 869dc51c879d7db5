using StreamHouse.Simulation.Mutations.Patching;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of the balancer.</summary>
internal static class BalanceBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } = [];

    public static IReadOnlyList<DeliberateBreak> All { get; } = [];
}

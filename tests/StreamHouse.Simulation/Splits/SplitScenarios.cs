using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Splits;

/// <summary>The scenarios of splits.</summary>
internal static class SplitScenarios
{
    /// <summary>Those that run with each seed.</summary>
    public static IReadOnlyList<Scenario> Every { get; } = [];

    /// <summary>Those that run only in tests or on request.</summary>
    public static IReadOnlyList<Scenario> Incidents { get; } = [];
}

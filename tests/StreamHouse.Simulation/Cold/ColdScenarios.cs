using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Cold;

/// <summary>The scenarios of cold servers.</summary>
internal static class ColdScenarios
{
    /// <summary>Those that run with each seed.</summary>
    public static IReadOnlyList<Scenario> Every { get; } = [new ColdFleet()];

    /// <summary>Those that run only in tests or on request.</summary>
    public static IReadOnlyList<Scenario> Incidents { get; } = [];
}

using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Balancing;

/// <summary>The scenarios of the balancer.</summary>
internal static class BalanceScenarios
{
    /// <summary>Those that run with each seed.</summary>
    public static IReadOnlyList<Scenario> Every { get; } = [new BalanceScenario()];

    /// <summary>Those that run only in tests or on request.</summary>
    public static IReadOnlyList<Scenario> Incidents { get; } = [.. BalanceIncident.All, BalanceScale.Small, BalanceScale.Large];
}

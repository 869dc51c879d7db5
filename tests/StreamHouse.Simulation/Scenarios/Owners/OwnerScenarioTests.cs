using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Scenarios.Owners;

[Full]
public sealed class OwnerScenarioTests
{
    public static TheoryData<string> Names => [.. OwnerScenarios.All.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Only_one_database_owns_the_bucket(string scenario) => SharedRuns.ShouldHoldUpTo(scenario, TestSeeds.Count / 2);
}

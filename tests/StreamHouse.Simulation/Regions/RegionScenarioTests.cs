using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Regions;

[Full]
public sealed class RegionScenarioTests
{
    public static TheoryData<string> Incidents => [.. MirrorScenario.Incidents.Concat(ActiveScenario.Incidents).Select(incident => incident.Name)];

    [Theory]
    [MemberData(nameof(Incidents))]
    public void Mirrors_equal_their_sources_and_regions_converge(string scenario) => SharedRuns.ShouldHoldUpTo(scenario, 3);
}

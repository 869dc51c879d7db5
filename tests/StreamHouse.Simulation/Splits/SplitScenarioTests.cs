using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Splits;

[Full]
public sealed class SplitScenarioTests
{
    public static TheoryData<string> Incidents => [.. SplitScenarios.Incidents.Select(incident => incident.Name)];

    [Theory]
    [MemberData(nameof(Incidents))]
    public void Each_key_keeps_its_order(string scenario) => SharedRuns.ShouldHoldUpTo(scenario, 3);

    [Fact]
    public void A_server_that_stops_while_it_samples_keys_refuses_the_split() => SharedRuns.ShouldHold("splits", 350308);
}

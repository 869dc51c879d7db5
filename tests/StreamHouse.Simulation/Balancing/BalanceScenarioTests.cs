using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Balancing;

public sealed class BalanceScenarioTests
{
    public static TheoryData<string> Incidents => [.. BalanceIncident.All.Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Incidents))]
    public void The_balancer_keeps_its_rules_in_an_incident(string scenario)
    {
        for (ulong seed = 1; seed <= TestSeeds.Count; seed++)
        {
            SharedRuns.ShouldHold(scenario, seed);
        }
    }

    [Fact]
    public void Many_nodes_settle_around_a_hot_spot_and_then_make_no_move() =>
        SharedRuns.ShouldHold((TestSeeds.IsLong ? BalanceScale.Large : BalanceScale.Small).Name, 1);
}

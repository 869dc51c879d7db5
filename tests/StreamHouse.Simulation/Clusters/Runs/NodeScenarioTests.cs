using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Clusters.Runs;

public sealed class NodeScenarioTests
{
    public static TheoryData<string> Incidents => [.. NodeIncident.All.Append(new RecoveredCluster()).Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Incidents))]
    public void A_cluster_survives_an_incident(string scenario)
    {
        for (ulong seed = 1; seed <= TestSeeds.Count; seed++)
        {
            SharedRuns.ShouldHold(scenario, seed);
        }
    }

    [Fact]
    public void A_PUT_on_a_node_that_has_left_fails_as_transient() => SharedRuns.ShouldHold(new RaftNodes().Name, 96);
}

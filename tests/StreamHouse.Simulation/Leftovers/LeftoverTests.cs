using StreamHouse.Simulation.Mutations;
using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Leftovers;

/// <summary><see cref="SeedTests"/> runs the sixty days of one server and of a fleet.</summary>
public sealed class LeftoverTests
{
    [Fact]
    [Long("It takes 15 s of processor time")]
    public void A_cluster_stays_level_for_sixty_days() => SharedRuns.ShouldHold(SixtyDays.OfCluster.Name, 1);

    [Fact]
    [Full]
    public void The_first_sizes_come_from_a_node_that_has_its_metadata() => SharedRuns.ShouldHold("mixed", 138001728);

    [Theory]
    [InlineData(nameof(EngineBreak.LeakObjects), "objects data has")]
    [InlineData(nameof(EngineBreak.LeakRows), "rows deleted_groups has")]
    [InlineData(nameof(EngineBreak.LeakMemory), "Broker LogWriter._lastIndexes has")]
    [Full]
    public void The_audit_names_a_leak(string name, string finding)
    {
        if (MutatedEngine.TryRunTest())
        {
            return;
        }
        DeliberateBreak leak = DeliberateBreak.Find(name)!;

        SeedResult result = SeedRun.Run(AllScenarios.Find(leak.Scenario)!, (ulong)leak.Seed, breakIt: leak.Apply);

        result.Failure.ShouldNotBeNull().Message.ShouldContain(finding);
    }
}

using StreamHouse.Broker;
using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mutations;

/// <summary>Breaks engine and world on purpose. A simulation that misses these faults would miss real ones too.</summary>
public sealed class MutationTests
{
    /// <summary>For each break: its name, what it does wrong, and the number of seeds within which a check must fail.</summary>
    public static TheoryData<string, string, int> Breaks
    {
        get
        {
            TheoryData<string, string, int> data = [];
            foreach (DeliberateBreak one in DeliberateBreak.All)
            {
                data.Add(one.Name, one.Rule, one.SeedsMax);
            }
            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Breaks))]
    public void A_break_is_caught_within_its_number_of_seeds(string name, string rule, int seedsMax) =>
        AssertCaught(name, rule, AllScenarios.Find(DeliberateBreak.Find(name)!.Scenario)!, seedsMax);

    [Fact]
    public void A_forward_after_the_fence_is_caught() =>
        AssertCaught(nameof(Mutation.SkipTheFence), "store a forwarded batch after the fence", new ApiServers(), seedsMax: 10);

    [Fact]
    public void Every_break_is_tried() =>
        DeliberateBreak.All.Select(b => b.Name).Order().ShouldBe(
            Enum.GetNames<Mutation>().Concat(Enum.GetNames<EngineBreak>()).Where(n => n != nameof(Mutation.None)).Distinct().Order());

    private static void AssertCaught(string name, string rule, Scenario scenario, int seedsMax)
    {
        DeliberateBreak broken = DeliberateBreak.Find(name)!;
        for (ulong seed = 1; seed <= (ulong)seedsMax; seed++)
        {
            SeedResult result = SeedRun.Run(scenario, seed, breakIt: broken.Apply);
            if (result.Failure is not null)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"{name}: seed {seed} of at most {seedsMax}, {result.Failure.Message}");
                SeedRun.Run(scenario, seed).Failure.ShouldBeNull($"Seed {seed} fails without the break, too.");
                return;
            }
        }
        Assert.Fail($"{name} ({rule}) went unnoticed in {seedsMax} seeds of scenario '{scenario.Name}'.");
    }
}

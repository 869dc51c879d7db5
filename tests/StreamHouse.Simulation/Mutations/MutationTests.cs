using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mutations;

/// <summary>Breaks engine and world on purpose. A simulation that misses these faults would miss real ones too.</summary>
[Full]
public sealed class MutationTests
{
    public static TheoryData<string> Breaks => [.. DeliberateBreak.All.Select(one => one.Name)];

    [Theory]
    [MemberData(nameof(Breaks))]
    public void A_break_is_caught_within_its_number_of_seeds(string name) => AssertCaught(DeliberateBreak.Find(name)!);

    [Fact]
    public void A_forward_after_the_fence_is_caught() => AssertCaught(DeliberateBreak.Find(nameof(Mutation.SkipTheFence))! with
    {
        Scenario = new ApiServers().Name, Seed = 2, SeedsMax = 10,
    });

    [Fact]
    public void Every_break_is_tried() =>
        DeliberateBreak.All.Select(b => b.Name).Order().ShouldBe(
            Enum.GetNames<Mutation>().Concat(Enum.GetNames<EngineBreak>()).Where(n => n != nameof(Mutation.None)).Distinct().Order());

    private static void AssertCaught(DeliberateBreak broken)
    {
        foreach (ulong seed in Enumerable.Range(1, broken.SeedsMax).OrderBy(s => s != broken.Seed).Select(s => (ulong)s))
        {
            (string? failure, long steps) = broken.IsOfEngine
                ? MutatedEngine.Call<(string?, long)>(Run, broken.Name, broken.Scenario, seed) : Run(broken.Name, broken.Scenario, seed);
            if (failure is not null)
            {
                // The seed must not fail without the break.
                SharedRuns.ShouldHold(broken.Scenario, seed);
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"{broken.Name}: seed {seed} (known: {broken.Seed}), {steps} of {SharedRuns.Get(broken.Scenario, seed).Steps} steps, {failure}");
                return;
            }
        }
        Assert.Fail(
            $"{broken.Name} went unnoticed. To repeat only this break:\n"
            + $"./simulate.sh --break {broken.Name} --scenario '{broken.Scenario}' --seeds 1..{broken.SeedsMax}");
    }

    // A run ends at its first failed check.
    private static (string? Failure, long Steps) Run(string name, string scenario, ulong seed)
    {
        SeedResult result = SeedRun.Run(AllScenarios.Find(scenario)!, seed, breakIt: DeliberateBreak.Find(name)!.Apply);
        return (result.Failure?.Message, result.Steps);
    }
}

using StreamHouse.Broker;
using StreamHouse.Simulation.Mutations.Patching;
using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mutations;

[Full]
public sealed class MutatedEngineTests
{
    [Fact]
    public void Every_break_has_patches_that_match_the_source()
    {
        Patch.All.Select(p => p.Break).Distinct().Order().ShouldBe(Enum.GetValues<EngineBreak>().Where(b => b != EngineBreak.None));
        PatchedSources.Read(Patch.All).Values.Sum(source => source.AsSpan().Count("Mutant.Break ==")).ShouldBe(Patch.All.Count);
    }

    [Theory]
    [InlineData("LogWriter", "No such code;", "but occurs 0 times")]
    [InlineData("LogWriter", "lock («_gate»)", "must occur once in LogWriter.cs")]
    [InlineData("NoSuchFile", "true", "one file NoSuchFile.cs")]
    public void A_patch_that_does_not_match_names_itself(string file, string code, string problem)
    {
        Patch patch = new(EngineBreak.KeepEverything, file, code, "");

        string message = Should.Throw<InvalidOperationException>(() => PatchedSources.Read([patch])).Message;

        message.ShouldContain(problem);
        message.ShouldContain(nameof(EngineBreak.KeepEverything));
    }

    [Fact]
    public void Ordinary_runs_have_the_shipped_engine()
    {
        MutatedEngine.IsCurrent.ShouldBeFalse();
        Path.GetFileName(typeof(LocalBroker).Assembly.Location).ShouldBe("StreamHouse.Broker.dll");
        Should.Throw<InvalidOperationException>(() => MutatedEngine.Activate(EngineBreak.KeepEverything));
    }

    [Theory]
    [InlineData("compaction")]
    [InlineData("references")]
    [InlineData("group protocols")]
    [InlineData("local transactions")]
    [InlineData("raft nodes")]
    [InlineData("quorum")]
    public void Without_a_break_the_mutated_engine_gives_the_trace_of_the_shipped_one(string scenario) =>
        MutatedEngine.Call<ulong>(HashOf, scenario).ShouldBe(SharedRuns.Get(scenario, 1).Hash);

    private static ulong HashOf(string scenario)
    {
        MutatedEngine.IsCurrent.ShouldBeTrue();
        return SeedRun.Run(AllScenarios.Find(scenario)!, 1).Hash;
    }
}

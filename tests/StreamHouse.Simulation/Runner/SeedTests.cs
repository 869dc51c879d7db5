using System.Diagnostics;
using System.Globalization;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Runner;

public sealed class SeedTests
{
    private const string MixedName = "mixed";

    public static TheoryData<string> Scenarios => [.. AllScenarios.Every.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void The_first_seed_holds(string scenario) => SharedRuns.ShouldHold(scenario, 1);

    [Theory]
    [MemberData(nameof(Scenarios))]
    [Full]
    public void Many_seeds_hold(string scenario)
    {
        for (ulong seed = 2; seed <= TestSeeds.Count; seed++)
        {
            SharedRuns.ShouldHold(scenario, seed);
        }
    }

    [Theory]
    [InlineData(27123407UL, "commits fail before the other processes miss a renewal")]
    [InlineData(27123414UL, "a renewal loses its response just before the store returns")]
    [InlineData(27123490UL, "a renewal hangs just before the store returns")]
    [InlineData(28000172UL, "an upload begins just before the bucket accepts writes again")]
    [InlineData(28000371UL, "an upload begins just before the bucket returns")]
    [Full]
    public void No_process_steps_aside_in_an_outage_for_all(ulong seed, string order) =>
        SeedRun.Run(new LostStores(), seed).Failure.ShouldBeNull(order);

    // One process runs all scenarios, because each new process compiles the engine's hot methods again. CI has time only for the one with all features.
    [Fact]
    [Full]
    public async Task The_same_seed_gives_the_same_trace_in_a_fresh_process()
    {
        const ulong seed = 2;
        string[] only = Tier.IsLong ? [] : ["--scenario", MixedName];
        ProcessStartInfo start = new(Environment.ProcessPath!, ["simulate", "--seeds", seed.ToString(CultureInfo.InvariantCulture), "--no-shrink", .. only])
        {
            RedirectStandardOutput = true,
        };
        using Process other = Process.Start(start)!;
        string[] there = (await other.StandardOutput.ReadToEndAsync()).Split('\n', StringSplitOptions.TrimEntries);
        await other.WaitForExitAsync();

        foreach (Scenario scenario in AllScenarios.Every.Where(scenario => Tier.IsLong || scenario.Name == MixedName))
        {
            SeedResult here = SharedRuns.Get(scenario.Name, seed);
            here.Steps.ShouldBeGreaterThan(1000);
            there.Where(line => line.StartsWith($"{scenario.Name} {seed}: ", StringComparison.Ordinal)).ShouldHaveSingleItem()
                .ShouldEndWith($" {here.Steps} steps, {here.Records} records, trace {here.Hash:x16}");
        }
    }
}

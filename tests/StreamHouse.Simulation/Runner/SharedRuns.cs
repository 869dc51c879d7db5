using System.Collections.Concurrent;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Runner;

/// <summary>Runs seeds without breaks for the tests. A seed always gives the same result, so tests that need the same run share it.</summary>
internal static class SharedRuns
{
    private static readonly ConcurrentDictionary<(string Scenario, ulong Seed), Lazy<SeedResult>> Results = new();

    public static SeedResult Get(string scenario, ulong seed) =>
        Results.GetOrAdd((scenario, seed), static key => new(() => SeedRun.Run(AllScenarios.Find(key.Scenario)!, key.Seed))).Value;

    /// <summary>Checks the seeds from 1 to <paramref name="last"/>.</summary>
    public static void ShouldHoldUpTo(string scenario, ulong last)
    {
        for (ulong seed = 1; seed <= last; seed++)
        {
            ShouldHold(scenario, seed);
        }
    }

    /// <summary>Fails the test with a report if the seed fails.</summary>
    public static void ShouldHold(string scenario, ulong seed)
    {
        if (Get(scenario, seed) is { Failure: not null } failed)
        {
            Assert.Fail(FailureReport.Write(failed, shrink: false));
        }
    }
}

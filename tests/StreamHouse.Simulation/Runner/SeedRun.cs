using System.Diagnostics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Runner;

/// <summary>Runs one seed of one scenario in a new world.</summary>
internal static class SeedRun
{
    /// <summary>Runs the seed until it ends or fails.</summary>
    /// <param name="withoutFaults">Numbers of the faults to omit.</param>
    /// <param name="everything">Receives the complete trace, if given.</param>
    /// <param name="breakIt">Breaks the world before anything starts, if given.</param>
    public static SeedResult Run(
        Scenario scenario, ulong seed, IReadOnlySet<int>? withoutFaults = null, TextWriter? everything = null, Action<SimWorld>? breakIt = null)
    {
        long started = Stopwatch.GetTimestamp();
        TimeSpan before = ThreadTime.Now;
        SimKernel kernel = new(seed, everything);
        SimRun? run = null;
        Exception? failure = null;
        try
        {
            kernel.Run(async () =>
            {
                await using SimWorld world = await SimWorld.CreateAsync(kernel);
                breakIt?.Invoke(world);
                run = new SimRun(world, kernel.Random.Fork(), withoutFaults ?? new HashSet<int>())
                {
                    Leftovers = scenario.AuditsLeftovers ? new(world) : null,
                };
                await scenario.RunAsync(run);
                await run.AuditLeftoversAsync();
            }, scenario.StepsMax, scenario.TimeMax);
        }
        catch (Exception e)
        {
            failure = e;
        }
        kernel.Trace.Add("kernel", $"ended after {kernel.Steps} steps");
        return new SeedResult(
            scenario, seed, failure, kernel.Now - kernel.Leapt, run?.Idle ?? default, Stopwatch.GetElapsedTime(started), ThreadTime.Now - before, kernel.Steps, run?.Model.Records ?? 0, kernel.Trace.Hash, run?.Faults ?? [],
            [.. kernel.Trace.Last], run?.Story?.Lines ?? [], run?.Story?.Acted ?? []);
    }
}

/// <summary>The result of a seed's run.</summary>
/// <param name="Scenario">The scenario.</param>
/// <param name="Seed">The seed.</param>
/// <param name="Failure">The failure; null if all checks passed.</param>
/// <param name="Virtual">Virtual time that passed, without leaps.</param>
/// <param name="Idle">The part of the virtual time in which the run only waited for the collector.</param>
/// <param name="Real">Real time that passed.</param>
/// <param name="Processor">Processor time of the thread that ran the seed.</param>
/// <param name="Steps">Pieces of work that ran.</param>
/// <param name="Records">Records known to clients at the end.</param>
/// <param name="Hash">Hash of the complete trace.</param>
/// <param name="Faults">The planned faults.</param>
/// <param name="Last">The last lines of the trace.</param>
/// <param name="Story">The steps of the operator who mixes features.</param>
/// <param name="Acted">The features that have acted.</param>
internal sealed record SeedResult(
    Scenario Scenario, ulong Seed, Exception? Failure, TimeSpan Virtual, TimeSpan Idle, TimeSpan Real, TimeSpan Processor, long Steps, long Records, ulong Hash, IReadOnlyList<Fault> Faults,
    IReadOnlyList<string> Last, IReadOnlyList<string> Story, IReadOnlySet<Feature> Acted);

using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Mutations;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Runner;

/// <summary>The command behind <c>simulate.sh</c>. It runs several seeds at a time, each with its own thread and world.</summary>
internal sealed class SimulationRunner(RunnerOptions options, TextWriter output)
{
    private static readonly TimeSpan SlowAfter = TimeSpan.FromMinutes(3);

    private readonly Lock _lock = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private ulong _next = options.First;
    private readonly Dictionary<string, ScenarioTotal> _totals = options.Scenarios.ToDictionary(s => s.Name, _ => new ScenarioTotal());
    private readonly PairTable _pairs = new();
    private int _ran;
    private int _failed;

    /// <summary>Runs the seeds that the command line selects.</summary>
    /// <returns>0 if all seeds passed, 1 if one failed, 2 if the command line is invalid.</returns>
    public static int Run(ReadOnlySpan<string> args, TextWriter output)
    {
        if (RunnerOptions.Parse(args) is not { } options)
        {
            output.WriteLine(RunnerOptions.Usage);
            return 2;
        }
        return options.Break is { IsOfEngine: true } && !MutatedEngine.IsCurrent
            ? MutatedEngine.Call<int>(RunMutated, args.ToArray(), output)
            : new SimulationRunner(options, output).Run();
    }

    private static int RunMutated(string[] args, TextWriter output) => Run(args, output);

    private int Run()
    {
        Thread[] threads = new Thread[options.Jobs];
        for (int i = 0; i < threads.Length; i++)
        {
            threads[i] = new Thread(Work);
            threads[i].Start();
        }
        foreach (Thread thread in threads)
        {
            thread.Join();
        }
        if (!_pairs.IsEmpty && options.First != options.Last)
        {
            output.WriteLine(_pairs);
        }
        foreach ((string scenario, ScenarioTotal total) in _totals)
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{scenario}: {total}"));
        }
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"took {Stopwatch.GetElapsedTime(_started).TotalMinutes:F2} minutes, {Environment.CpuUsage.TotalTime.TotalMinutes:F2} of processor time, {JitInfo.GetCompilationTime().TotalMinutes:F2} compiling, {GC.GetTotalPauseDuration().TotalMinutes:F2} collecting garbage"));
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{_ran - _failed} passed, {_failed} failed"));
        return _failed == 0 && _ran > 0 ? 0 : 1;
    }

    private void Work()
    {
        while (TakeSeed() is { } seed)
        {
            foreach (Scenario scenario in options.Scenarios)
            {
                using StreamWriter? trace = options.TraceFile is { } file ? new StreamWriter(file) : null;
                using Timer slow = new(_ => ReportSlow(scenario, seed), null, SlowAfter, SlowAfter);
                SeedResult result = SeedRun.Run(scenario, seed, null, trace, options.Break is { } broken ? broken.Apply : null);
                string? report = result.Failure is null ? null : FailureReport.Write(result, options.Shrink && options.Break is null);
                lock (_lock)
                {
                    Count(result, report);
                }
            }
        }
    }

    // The limits of steps and of virtual time do not end a loop within one step.
    private void ReportSlow(Scenario scenario, ulong seed)
    {
        lock (_lock)
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"SLOW seed {seed}, scenario {scenario.Name}: it still runs, and may hang"));
        }
    }

    private ulong? TakeSeed()
    {
        lock (_lock)
        {
            return _next <= options.Last && Stopwatch.GetElapsedTime(_started) < options.TimeMax ? _next++ : null;
        }
    }

    private void Count(SeedResult result, string? report)
    {
        _ran++;
        _totals[result.Scenario.Name].Add(result);
        _pairs.Add(result.Acted);
        if (report is not null)
        {
            _failed++;
            output.WriteLine(report);
        }
        else if (options.First == options.Last)
        {
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{result.Scenario.Name} {result.Seed}: {result.Virtual} in {result.Real.TotalMilliseconds:F0} ms, {result.Steps} steps, {result.Records} records, trace {result.Hash:x16}"));
        }
    }
}

/// <summary>Sums up the runs of one scenario.</summary>
internal sealed class ScenarioTotal
{
    private int _runs;
    private long _records;
    private long _steps;
    private TimeSpan _virtual;
    private TimeSpan _idle;
    private TimeSpan _real;
    private TimeSpan _processor;

    public void Add(SeedResult result)
    {
        _runs++;
        _records += result.Records;
        _steps += result.Steps;
        _virtual += result.Virtual;
        _idle += result.Idle;
        _real += result.Real;
        _processor += result.Processor;
    }

    /// <summary>
    /// Simulated time relative to the real time of one job, and relative to processor time. Other load on the machine lowers only the first.
    /// </summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{_runs} runs, {_virtual.TotalHours:F1} simulated hours, {_idle.TotalHours:F1} of them idle, {_records} records, {_steps} steps; {Rate(_real):F0} x real time, {Rate(_processor):F0} x processor time");

    private double Rate(TimeSpan time) => _virtual / (time > TimeSpan.Zero ? time : TimeSpan.FromTicks(1));
}

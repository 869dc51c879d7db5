using System.Collections.Concurrent;
using System.Diagnostics;
using StreamHouse.Races.Probes;

namespace StreamHouse.Races.Workloads;

/// <summary>Repeats the steps of a workload's actors at the same time. A step that throws or does not end is a fault.</summary>
internal sealed class Load(TimeSpan duration)
{
    /// <summary>A step that takes longer has lost its wake-up. The first step is exempt, because it compiles the product's code.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly List<(string Name, Func<Task> Step)> _actors = [];
    private readonly ConcurrentDictionary<string, long> _steps = [];

    /// <summary>Adds an actor. A step must not depend on later steps of other actors, because those may have ended.</summary>
    public void Add(string name, Func<Task> step) => _actors.Add((name, step));

    /// <summary>Runs the actors until the time is over. Each takes one step without pauses first, and at least one with them.</summary>
    public async Task RunAsync()
    {
        Console.Error.WriteLine(WorkloadProcess.LoadBegins);
        await Task.WhenAll(_actors.Select(actor => StepAsync(actor.Name, actor.Step, Eventually.Limit)));
        Pauses.BeginAtRandom();
        var time = Stopwatch.StartNew();
        await Task.WhenAll(_actors.Select(actor => RepeatAsync(actor.Name, actor.Step, time)));
    }

    public override string ToString() => string.Join(", ", _steps.OrderBy(s => s.Key, StringComparer.Ordinal).Select(s => $"{s.Value} × {s.Key}"));

    private async Task RepeatAsync(string name, Func<Task> step, Stopwatch time)
    {
        do
        {
            await StepAsync(name, step, Patience);
        }
        while (time.Elapsed < duration);
    }

    private async Task StepAsync(string name, Func<Task> step, TimeSpan patience)
    {
        try
        {
            await Task.Run(step).WaitAsync(patience);
            _steps.AddOrUpdate(name, 1, static (_, steps) => steps + 1);
        }
        catch (Exception e)
        {
            WorkloadProcess.Fail(e is TimeoutException ? $"{name}: a step hangs. {e}" : $"{name}: {e}");
        }
    }
}

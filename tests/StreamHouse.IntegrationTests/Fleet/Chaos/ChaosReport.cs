using System.Collections.Concurrent;
using System.Diagnostics;
using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>Writes the progress of a run to a file at once, and collects its problems for the end. Thread-safe.</summary>
internal sealed class ChaosReport
{
    private readonly Lock _lock = new();
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly ConcurrentQueue<string> _problems = new();
    private readonly ITestOutputHelper _output;

    /// <param name="name">The folder in <c>artifacts</c>.</param>
    /// <param name="output">Gets the same lines as the file.</param>
    public ChaosReport(string name, ITestOutputHelper output)
    {
        _output = output;
        Folder = Directory.CreateDirectory(Path.Combine(GuidePages.Root, "artifacts", name)).FullName;
        File.WriteAllText(Progress, "");
    }

    /// <summary>Contains the progress and the logs of the servers.</summary>
    public string Folder { get; }

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began);

    public IReadOnlyCollection<string> Problems => _problems;

    private string Progress => Path.Combine(Folder, "progress.log");

    public void Say(string text)
    {
        string line = $"{DateTime.UtcNow:HH:mm:ss} {Elapsed.TotalMinutes,4:F1} min  {text}";
        lock (_lock)
        {
            File.AppendAllLines(Progress, [line]);
            _output.WriteLine(line);
        }
    }

    /// <summary>Notes a problem. The run goes on, and fails at its end.</summary>
    public void Problem(string text)
    {
        _problems.Enqueue(text);
        Say($"PROBLEM: {text}");
    }

    /// <summary>Runs a step. An exception is a <see cref="Problem"/>.</summary>
    public async Task TryAsync(string name, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception e)
        {
            Problem($"{name}: {e}");
        }
    }

    public void KeepLog(FleetNode node) => File.WriteAllText(Path.Combine(Folder, $"{node.Name}.log"), node.Log);
}

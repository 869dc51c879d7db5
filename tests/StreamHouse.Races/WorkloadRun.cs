using System.Diagnostics;
using System.Text;
using StreamHouse.Races.Workloads;

namespace StreamHouse.Races;

/// <summary>The outcome of a workload in a process of its own.</summary>
/// <param name="Output">All that the process and its server have written.</param>
/// <param name="Failure">The first sign of a fault, or null.</param>
/// <param name="FailedAfter">The time from the start of the load to that sign. Null if there was none, or if the load had not started.</param>
internal sealed record WorkloadRun(string Output, string? Failure, TimeSpan? FailedAfter)
{
    private static readonly TimeSpan StartAndStopMax = 2 * Eventually.Limit;

    public static async Task<WorkloadRun> OfAsync(string program, Workload workload, int seconds)
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("streamhouse-race-data-");
        ProcessStartInfo start = new(program, ["work", $"{workload}", $"{seconds}", data.FullName]) { RedirectStandardError = true };

        // Do not pass on the settings of the test machine.
        foreach (string name in start.Environment.Keys.Where(k => k.Split('_')[0] is "STREAMHOUSE" or "AWS" or "OTEL").ToList())
        {
            start.Environment.Remove(name);
        }
        using Process process = Process.Start(start)!;
        try
        {
            using CancellationTokenSource limit = new(TimeSpan.FromSeconds(seconds) + StartAndStopMax);
            return await WatchAsync(process, limit);
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
            data.Delete(recursive: true);
        }
    }

    private static async Task<WorkloadRun> WatchAsync(Process process, CancellationTokenSource limit)
    {
        using CancellationTokenRegistration kill = limit.Token.Register(process.Kill);
        StringBuilder output = new();
        Stopwatch? load = null;
        (string Line, TimeSpan? After)? failure = null;
        while (await process.StandardError.ReadLineAsync() is { } line)
        {
            output.AppendLine(line);
            load ??= line == WorkloadProcess.LoadBegins ? Stopwatch.StartNew() : null;
            if (failure is null && line.Split(' ') is [WorkloadProcess.Found, ..] or [_, "ERROR" or "FATAL", ..])
            {
                failure = (line, load?.Elapsed);

                // A stack trace follows.
                limit.CancelAfter(TimeSpan.FromSeconds(0.5));
            }
        }
        await process.WaitForExitAsync();
        failure ??= process.ExitCode == 0 ? null : ($"The process ended with {process.ExitCode}.", load?.Elapsed);
        return new WorkloadRun(output.ToString(), failure?.Line, failure?.After);
    }
}

using System.Globalization;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Bench;

/// <summary>Writes the progress of a benchmark to standard error and its result to standard output.</summary>
internal static class BenchReport
{
    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    /// <summary>Writes a line every second until cancelled. On a terminal, each line replaces the one before.</summary>
    public static async Task ShowProgressAsync(Terminal terminal, BenchMeter meter, long count, CancellationToken ct)
    {
        BenchSnapshot before = default;
        try
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), terminal.Clock, ct);
                BenchSnapshot now = meter.Snapshot(isFinal: false);
                double rate = (now.Records - before.Records) / Math.Max(0.001, (now.Elapsed - before.Elapsed).TotalSeconds);
                before = now;
                string line = string.Create(
                    Culture,
                    $"{now.Elapsed.TotalSeconds,6:0.0} s  {100.0 * now.Records / count,5:0.0} %  {now.Records,14:N0} records  "
                    + $"{rate,12:N0}/s{Latencies(now.Latency)}");
                terminal.OwnText.Write(terminal.IsErrorInteractive ? $"\r{line}\u001b[K" : $"{line}\n");
            }
        }
        catch (OperationCanceledException)
        {
            if (terminal.IsErrorInteractive)
            {
                terminal.OwnText.Write("\r\u001b[K");
            }
        }
    }

    /// <summary>Writes the result.</summary>
    /// <param name="terminal">Receives the text.</param>
    /// <param name="format">Plain text or JSON.</param>
    /// <param name="name">Name of the benchmark.</param>
    /// <param name="result">The figures.</param>
    /// <param name="settings">The settings of the run. Only JSON includes them.</param>
    /// <param name="hint">How to measure the latency. Shown if the figures have none.</param>
    public static void Write(
        Terminal terminal, OutputFormat format, string name, BenchSnapshot result, IReadOnlyList<(string Name, object? Value)> settings, string hint)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOf(name, result, settings));
            return;
        }
        string text = string.Create(
            Culture,
            $"{name}: {result.Records:N0} records in {result.Elapsed.TotalSeconds:0.00} s, {result.RecordsPerSecond:N0} records/s, "
            + $"{ByteText.Format(result.BytesPerSecond)}/s\n");
        if (result.Failed > 0)
        {
            text += string.Create(Culture, $"{result.Failed:N0} records failed\n");
        }
        if (result.Latency is { } latency)
        {
            text += string.Create(
                Culture,
                $"latency in ms: mean {latency.Mean:0.000}, p50 {latency.P50:0.000}, p95 {latency.P95:0.000}, p99 {latency.P99:0.000}, "
                + $"p99.9 {latency.P999:0.000}, max {latency.Max:0.000}\n");
        }
        else
        {
            text += $"latency: {hint}\n";
        }
        Output.Text(terminal, text);
    }

    private static string Latencies(LatencySummary? latency) =>
        latency is null ? "" : string.Create(Culture, $"  p50 {latency.P50:0.00} ms  p99 {latency.P99:0.00} ms");

    private static object JsonOf(string name, BenchSnapshot result, IReadOnlyList<(string Name, object? Value)> settings) => new
    {
        Bench = name,
        Settings = settings.ToDictionary(),
        result.Records, result.Failed, result.Bytes,
        Seconds = Math.Round(result.Elapsed.TotalSeconds, 6),
        RecordsPerSecond = Math.Round(result.RecordsPerSecond, 1),
        BytesPerSecond = Math.Round(result.BytesPerSecond, 1),
        LatencyMs = result.Latency is { } ms ? Rounded(ms) : null,
    };

    private static LatencySummary Rounded(LatencySummary ms) => new(
        Math.Round(ms.Mean, 4), Math.Round(ms.P50, 4), Math.Round(ms.P95, 4), Math.Round(ms.P99, 4), Math.Round(ms.P999, 4), Math.Round(ms.Max, 4));
}

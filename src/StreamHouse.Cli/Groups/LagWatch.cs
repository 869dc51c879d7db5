using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary><c>streamctl group lag --watch</c>. On a terminal, each table replaces the one before. JSON has one line for each measurement.</summary>
internal sealed class LagWatch(Terminal terminal, OutputFormat format)
{
    public static readonly TimeSpan IntervalDefault = TimeSpan.FromSeconds(2);

    private (long At, long Lag)? _before;

    /// <summary>Measures until the count is reached or the user interrupts. Once it has measured, it retries if the server goes away.</summary>
    public async Task RunAsync(Func<Task<List<PartitionLag>>> measure, TimeSpan interval, long count, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                try
                {
                    Write(await measure());
                    if (--count == 0)
                    {
                        return;
                    }
                }
                catch (StreamHouseException e) when (e.IsRetriable && _before is not null)
                {
                    terminal.Error.WriteLine($"streamctl: {e.Message} Trying again.");
                }
                await Task.Delay(interval, terminal.Clock, ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // An interrupt is the normal end.
        }
    }

    private static string Trend(long lag, double? perSecond) => perSecond switch
    {
        null => "",
        > 0 => string.Create(CultureInfo.InvariantCulture, $", grows by {perSecond:0.#} a second"),
        < 0 when lag > 0 => string.Create(CultureInfo.InvariantCulture, $", shrinks by {-perSecond:0.#} a second, gone in ")
            + TimeText.FormatDuration(TimeSpan.FromSeconds(Math.Min(int.MaxValue, lag / -perSecond.Value))),
        _ => lag == 0 ? ", caught up" : ", steady",
    };

    private void Write(List<PartitionLag> rows)
    {
        (long now, long lag) = (terminal.Clock.GetTimestamp(), rows.Sum(row => row.Lag));
        double? perSecond = _before is { } before
            ? (lag - before.Lag) / Math.Max(0.001, terminal.Clock.GetElapsedTime(before.At, now).TotalSeconds) : null;
        string time = TimeText.Format(terminal.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (format == OutputFormat.Json)
        {
            double change = Math.Round(perSecond ?? 0, 1);
            Output.JsonLine(terminal, new { Time = time, Lag = lag, ChangePerSecond = change, Partitions = rows.Select(GroupOutput.JsonOf) });
        }
        else
        {
            Output.BeginScreen(terminal, isFirst: _before is null);
            Output.Text(terminal, $"{time}  lag {GroupOutput.TotalOf(rows)}{(rows.Exists(row => row.IsPartial) ? "" : Trend(lag, perSecond))}\n");
            GroupOutput.WriteLag(terminal, format, rows);
        }
        _before = (now, lag);
    }
}

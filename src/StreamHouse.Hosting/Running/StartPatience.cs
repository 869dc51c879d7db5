using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Running;

/// <summary>Repeats the steps of a start while their failures can go away by themselves. Logs the cause every few seconds.</summary>
/// <param name="options">The time limits.</param>
/// <param name="clock">The clock.</param>
/// <param name="log">The server's log.</param>
internal sealed class StartPatience(ServerOptions options, TimeProvider clock, ILogger log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);

    private readonly long _began = clock.GetTimestamp();
    private long? _logged;

    /// <summary>Runs a step until it succeeds.</summary>
    /// <exception cref="StartupException">
    /// The step failed for good, or the time is up. With <see cref="ExitCode.Success"/>: the server was told to stop.
    /// </exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> step, CancellationToken ct)
    {
        try
        {
            return await RepeatAsync(step, ct);
        }
        catch (OperationCanceledException e) when (ct.IsCancellationRequested)
        {
            throw new StartupException(ExitCode.Success, "The server was told to stop before it had started.", e);
        }
    }

    /// <summary>The same for a step without a result.</summary>
    public Task RunAsync(Func<Task> step, CancellationToken ct) => RunAsync(
        async () =>
        {
            await step();
            return true;
        },
        ct);

    private async Task<T> RepeatAsync<T>(Func<Task<T>> step, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return await WatchAsync(step());
            }
            catch (StartupException e) when (Remaining(e.Retry) is { Ticks: > 0 } remaining)
            {
                if (_logged is not { } last || clock.GetElapsedTime(last) >= LogInterval)
                {
                    _logged = clock.GetTimestamp();
                    log.StartWaits(e.Message, Math.Ceiling(remaining.TotalSeconds));
                }
            }
            await Task.Delay(RetryDelay, clock, ct);
        }
    }

    // A store that does not respond holds up one attempt for a while.
    private async Task<T> WatchAsync<T>(Task<T> attempt)
    {
        using ITimer slow = clock.CreateTimer(
            _ => log.StartIsSlow(Math.Round(clock.GetElapsedTime(_began).TotalSeconds)), null, LogInterval, LogInterval);
        return await attempt;
    }

    private TimeSpan Remaining(StartRetry retry)
    {
        TimeSpan limit = retry switch
        {
            StartRetry.WhileStorageRecovers => options.StartTimeout,
            StartRetry.WhileAnotherProcessStops when options.ShutdownTimeout < options.StartTimeout => options.ShutdownTimeout,
            StartRetry.WhileAnotherProcessStops => options.StartTimeout,
            _ => TimeSpan.Zero,
        };
        return limit - clock.GetElapsedTime(_began);
    }
}

using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Services.Health;

/// <summary>Runs the broker's health checks. Concurrent callers share one check and, for a short time, its result.</summary>
internal sealed class ReadinessProbe(IBroker broker, ReadinessTimes times, TimeProvider clock, StartHold? hold = null)
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    private readonly Reused<HealthReport> _check = new(() => RunAsync(broker, times, clock), times.CacheTime, clock);

    /// <summary>Returns a report that is at most <see cref="ReadinessTimes.CacheTime"/> old.</summary>
    public Task<HealthReport> CheckAsync() => hold is { Released.IsCompleted: false }
        ? Task.FromResult(new HealthReport(HealthState.Unavailable, [new HealthCheck(HealthCheck.CatchUp, hold.Reason, null)]))
        : _check.ReadAsync();

    private static async Task<HealthReport> RunAsync(IBroker broker, ReadinessTimes times, TimeProvider clock)
    {
        using var timeout = new CancellationTokenSource(times.Timeout, clock);
        try
        {
            // After the timeout the broker reports which store did not respond. The second limit applies if it reports nothing.
            return await broker.Server.CheckHealthAsync(timeout.Token).WaitAsync(times.Timeout + Grace, clock);
        }
        catch (TimeoutException)
        {
            string error = $"The health check did not complete within {times.Timeout.TotalSeconds} s.";
            return new HealthReport(HealthState.Unavailable, [new HealthCheck("broker", error, null)]);
        }
    }
}

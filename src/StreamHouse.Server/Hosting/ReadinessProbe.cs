using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Server.Http;

namespace StreamHouse.Server.Hosting;

/// <summary>Runs the broker's health checks. Concurrent callers share one check and, for a short time, its result.</summary>
internal sealed class ReadinessProbe(IBroker broker, HttpApiOptions options, TimeProvider clock)
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    private readonly Reused<HealthReport> _check = new(() => RunAsync(broker, options, clock), options.HealthCacheTime, clock);

    /// <summary>Returns a report that is at most <see cref="HttpApiOptions.HealthCacheTime"/> old.</summary>
    public Task<HealthReport> CheckAsync() => _check.ReadAsync();

    private static async Task<HealthReport> RunAsync(IBroker broker, HttpApiOptions options, TimeProvider clock)
    {
        using var timeout = new CancellationTokenSource(options.HealthCheckTimeout, clock);
        try
        {
            // After the timeout the broker reports which store did not respond. The second limit applies if it reports nothing.
            return await broker.Server.CheckHealthAsync(timeout.Token).WaitAsync(options.HealthCheckTimeout + Grace, clock);
        }
        catch (TimeoutException)
        {
            string error = $"The health check did not complete within {options.HealthCheckTimeout.TotalSeconds} s.";
            return new HealthReport(HealthState.Unavailable, [new HealthCheck("broker", error, null)]);
        }
    }
}

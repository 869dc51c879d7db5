using System.Net;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Slows down one connection that repeats failing requests without a pause. Thread-safe.</summary>
/// <param name="machine">The client's address.</param>
/// <param name="byMachine">The failures of all connections. They count too, or a client could escape by connecting again.</param>
/// <param name="options">The limits.</param>
/// <param name="metrics">The metrics.</param>
/// <param name="clock">The clock.</param>
internal sealed class FailureBrake(
    IPAddress machine, RateTable<IPAddress> byMachine, LimitOptions options, SecurityMetrics metrics, TimeProvider clock)
{
    private const double BurstSeconds = 10;
    private const double MachineFactor = 10;

    // A connection with so few recent failures does not pay for other clients at its address.
    private const double RareFailures = 10;

    // Many requests of one connection can fail at once. None of them waits longer than this.
    private const double WaitSecondsMax = 1;

    private readonly long _start = clock.GetTimestamp();
    private readonly Lock _lock = new();
    private double _paidAt;

    /// <summary>
    /// Whether a refused batch counts as a failure. A producer can have thousands on their way when a leader moves. Their errors, and the gaps in
    /// sequences that follow, must not hold up its other partitions.
    /// </summary>
    public static bool CountsForBatch(BrokerErrorCode error) =>
        error is not (BrokerErrorCode.None or BrokerErrorCode.OutOfOrderSequence) && !error.IsRetriable();

    /// <summary>Counts a failure.</summary>
    /// <returns>How long the connection must wait. Zero while its failures are rare.</returns>
    public TimeSpan NoteFailure()
    {
        double wait, cost = 1.0 / options.FailuresPerSecondMax;
        lock (_lock)
        {
            double now = clock.GetElapsedTime(_start).TotalSeconds;
            _paidAt = Math.Min(Math.Max(_paidAt, now) + cost, now + BurstSeconds + WaitSecondsMax);
            wait = _paidAt - now - BurstSeconds;
        }
        if (wait + BurstSeconds > RareFailures * cost && !byMachine.TryCharge(machine, cost / MachineFactor, BurstSeconds))
        {
            wait = Math.Max(wait, Math.Min(cost, WaitSecondsMax));
        }
        if (wait <= 0)
        {
            return TimeSpan.Zero;
        }
        metrics.Slowed(Slowdown.Failures);
        return TimeSpan.FromSeconds(wait);
    }
}

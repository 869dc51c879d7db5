using StreamHouse.Broker.Health;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Uploads;

/// <summary>Lasts from a failed upload of quorum partitions until the bucket takes a small object. Their uploads are parked meanwhile.</summary>
/// <param name="probe">Stores and deletes a small object in the bucket.</param>
/// <param name="health">Gets the results of the probes, because parked uploads say nothing about the bucket.</param>
/// <param name="clock">The clock.</param>
internal sealed class BucketOutage(Func<CancellationToken, Task> probe, StoreHealth health, TimeProvider clock)
{
    /// <summary>An upload that stands still for this long begins an outage.</summary>
    public static readonly TimeSpan StallMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeMax = TimeSpan.FromSeconds(5);

    private volatile bool _isOn;

    public bool IsOn => _isOn;

    /// <summary>Begins an outage, unless one is under way. Thread-safe.</summary>
    public void Begin(Exception cause, CancellationToken stopped)
    {
        if (!Interlocked.Exchange(ref _isOn, true))
        {
            health.SmallWriteFailed(cause, clock.GetTimestamp());
            _ = AwaitEndAsync(cause, stopped);
        }
    }

    private async Task AwaitEndAsync(Exception cause, CancellationToken stopped)
    {
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(ProbeInterval, clock, stopped);
                using ProgressLimit limit = new(ProbeMax, clock, next: null, stopped);
                await probe(limit.Token);
                health.SmallWriteSucceeded();
                _isOn = false;
                return;
            }
            catch (Exception e)
            {
                health.SmallWriteFailed(e is OperationCanceledException ? cause : e, clock.GetTimestamp());
            }
        }
    }
}

namespace StreamHouse.Storage.Objects;

/// <summary>Limits the speed at which one object is sent. All its parts and attempts share the limit. Thread-safe.</summary>
internal sealed class SendPace(long bytesPerSecond, TimeProvider clock)
{
    // Timers are late by some milliseconds. The sender may make up for this much, but not for a longer stall.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly long _began = clock.GetTimestamp();
    private TimeSpan _due;

    /// <summary>Most bytes to send at once. The pauses stay far shorter than any limit on the time without progress.</summary>
    public int StepBytes { get; } = (int)Math.Clamp(bytesPerSecond / 64, 1, 1 << 20);

    /// <summary>Waits until some bytes may be sent.</summary>
    public Task WaitAsync(int bytes, CancellationToken ct)
    {
        TimeSpan wait;
        lock (_lock)
        {
            TimeSpan now = clock.GetElapsedTime(_began);
            _due = _due < now - Slack ? now - Slack : _due;
            wait = _due - now;
            _due += TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
        }
        return wait > TimeSpan.Zero ? Task.Delay(wait, clock, ct) : Task.CompletedTask;
    }
}

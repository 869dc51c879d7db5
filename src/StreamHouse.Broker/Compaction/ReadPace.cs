namespace StreamHouse.Broker.Compaction;

/// <summary>Makes a pass yield its thread after each step, and keeps it below the rate limit. Not thread-safe.</summary>
internal sealed class ReadPace(int bytesPerSecondMax, TimeProvider clock)
{
    /// <summary>A step ends after about this many decompressed bytes, so that requests do not wait long for the thread.</summary>
    public const int StepBytes = 512 << 10;

    // A pass yields its thread to requests after each step, even if it is below the rate limit.
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    private long _pacedAt = clock.GetTimestamp();
    private long _unpacedBytes;

    /// <summary>Counts processed bytes, and pauses if they complete a step.</summary>
    public async ValueTask CountAsync(long bytes, CancellationToken ct)
    {
        _unpacedBytes += bytes;
        if (_unpacedBytes < Math.Min(StepBytes, bytesPerSecondMax / 16))
        {
            return;
        }
        TimeSpan pause = TimeSpan.FromSeconds((double)_unpacedBytes / bytesPerSecondMax) - clock.GetElapsedTime(_pacedAt);
        await Task.Delay(pause > PauseMin ? pause : PauseMin, clock, ct);
        (_pacedAt, _unpacedBytes) = (clock.GetTimestamp(), 0);
    }
}

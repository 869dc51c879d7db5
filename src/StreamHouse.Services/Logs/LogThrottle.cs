namespace StreamHouse.Services.Logs;

/// <summary>Limits a log message to one a minute, because clients that cause it usually retry at once.</summary>
internal sealed class LogThrottle(TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private long _last;

    /// <summary>Whether to log now.</summary>
    public bool TryEnter()
    {
        long last = Volatile.Read(ref _last);
        long now = clock.GetTimestamp();
        return (last == 0 || clock.GetElapsedTime(last, now) >= Interval) && Interlocked.CompareExchange(ref _last, now, last) == last;
    }
}

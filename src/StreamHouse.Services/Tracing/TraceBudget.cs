namespace StreamHouse.Services.Tracing;

/// <summary>Limits traces per second, because any client can mark all its records as sampled. Concurrent callers may exceed it a little.</summary>
internal sealed class TraceBudget(int perSecond, TimeProvider clock)
{
    private long _second;
    private int _used;

    /// <summary>Whether the limit of this second is reached.</summary>
    public bool IsSpent => Volatile.Read(ref _used) >= perSecond && Volatile.Read(ref _second) == Now;

    private long Now => clock.GetTimestamp() / clock.TimestampFrequency;

    /// <summary>Counts a trace. Returns false if it exceeds the limit.</summary>
    public bool TryTake()
    {
        long now = Now;
        if (Interlocked.Exchange(ref _second, now) != now)
        {
            Volatile.Write(ref _used, 0);
        }
        return Interlocked.Increment(ref _used) <= perSecond;
    }
}

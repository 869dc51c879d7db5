namespace StreamHouse.Broker.Clocks;

/// <summary>Another machine's wall clock. It runs on from its last reading by this machine's monotonic clock. Thread-safe.</summary>
public sealed class HeardClock(TimeProvider own)
{
    /// <summary>Later times are no readings of a clock, and would overflow.</summary>
    internal static readonly DateTimeOffset Latest = DateTimeOffset.MaxValue.AddYears(-1000);

    private volatile Reading? _last;

    /// <summary>A time that the other clock has reached. Null before the first reading.</summary>
    public DateTimeOffset? Read() => _last is { } last ? last.Time + own.GetElapsedTime(last.HeardAt) : null;

    /// <summary>Notes a reading that has just arrived. Null changes nothing.</summary>
    public void Hear(DateTimeOffset? time) => _last = time < Latest ? new(time.Value, own.GetTimestamp()) : _last;

    private sealed record Reading(DateTimeOffset Time, long HeardAt);
}

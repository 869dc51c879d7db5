namespace StreamHouse.Storage.Objects;

/// <summary>Decides from the durations of reads whether a disk is slow. Safe for concurrent use.</summary>
internal sealed class DiskSpeed(TimeProvider clock)
{
    /// <summary>The disk is slow if reading this many bytes takes longer than a second.</summary>
    private const long FastBytes = 200_000_000;

    /// <summary>After this time the disk is measured again, because it may only have been busy.</summary>
    private static readonly TimeSpan SlowFor = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long _bytes;
    private TimeSpan _time;
    private long? _slowAt;

    public bool IsSlow
    {
        get
        {
            lock (_lock)
            {
                return _slowAt is { } at && clock.GetElapsedTime(at) < SlowFor;
            }
        }
    }

    /// <summary>Counts a read from the disk, without the time in which its thread waited for a core.</summary>
    public void Add(int bytes, TimeSpan duration, TimeSpan waited)
    {
        lock (_lock)
        {
            _bytes += bytes;
            _time += TimeSpan.FromTicks(Math.Max(0, duration.Ticks - Math.Max(0, waited.Ticks)));
            if (_time.TotalSeconds >= 1)
            {
                _slowAt = _bytes < FastBytes * _time.TotalSeconds ? clock.GetTimestamp() : null;
                (_bytes, _time) = (0, TimeSpan.Zero);
            }
        }
    }
}

namespace StreamHouse.Broker.Uploads;

/// <summary>
/// Remembers the durations of recent PUTs. Decides when a PUT has stalled, and limits how many are sent again: otherwise a store that becomes slow would
/// get twice the load. Thread-safe.
/// </summary>
/// <param name="stallTimeMin">See <see cref="UploadOptions.StallTimeMin"/>.</param>
internal sealed class PutTimes(TimeSpan stallTimeMin)
{
    /// <summary>A PUT has stalled if it makes no progress for this many times the median duration.</summary>
    public const int MediansPerStall = 4;

    /// <summary>For each PUT that is sent again, this many must succeed.</summary>
    public const int PutsPerRepeat = 20;

    /// <summary>Maximum number of PUTs that may be sent again in a row.</summary>
    public const int RepeatsMax = 4;

    private const int PutsPerReaction = 20;
    private const int Remembered = 15;

    private static readonly TimeSpan ReactionMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan ReactionMax = TimeSpan.FromMilliseconds(5);

    // Assumed until enough PUTs are known.
    private static readonly TimeSpan Usual = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly TimeSpan[] _recent = [.. Enumerable.Repeat(Usual, Remembered)];
    private TimeSpan _median = Usual;
    private int _next;
    private int _repeats;
    private int _credit = RepeatsMax * PutsPerRepeat;

    /// <summary>Time without progress after which a PUT has stalled. Infinite if PUTs are never sent again.</summary>
    public TimeSpan StallTime
    {
        get
        {
            lock (_lock)
            {
                TimeSpan time = _median * MediansPerStall;
                return stallTimeMin == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : time > stallTimeMin ? time : stallTimeMin;
            }
        }
    }

    /// <summary>
    /// Pause between the end of an upload and the start of the next one. In this time, producers that waited for the acknowledgement send their next records,
    /// which then join the next upload instead of waiting for it to end. Zero if PUTs are so fast that the pause would cost more.
    /// </summary>
    public TimeSpan ReactionTime
    {
        get
        {
            lock (_lock)
            {
                TimeSpan time = _median / PutsPerReaction;
                return time < ReactionMin ? TimeSpan.Zero : time < ReactionMax ? time : ReactionMax;
            }
        }
    }

    /// <summary>Records the duration of a PUT that succeeded.</summary>
    public void Note(TimeSpan duration)
    {
        lock (_lock)
        {
            _recent[_next] = duration;
            _next = (_next + 1) % Remembered;
            _median = _recent.Order().ElementAt(Remembered / 2);
            _credit = Math.Min(_credit + 1, RepeatsMax * PutsPerRepeat);
        }
    }

    /// <summary>Whether a stalled PUT may be sent again now. Each true counts towards the limit.</summary>
    public bool TryRepeat()
    {
        lock (_lock)
        {
            if (_credit < PutsPerRepeat)
            {
                return false;
            }
            _credit -= PutsPerRepeat;
            _repeats++;
            return true;
        }
    }

    /// <summary>Returns the number of PUTs that were sent again since the last call.</summary>
    public int TakeRepeats()
    {
        lock (_lock)
        {
            int repeats = _repeats;
            _repeats = 0;
            return repeats;
        }
    }
}

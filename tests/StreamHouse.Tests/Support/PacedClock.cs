namespace StreamHouse.Tests.Support;

/// <summary>
/// A clock for tests on several threads, in which time is not the subject. It runs by itself, but only while the thread pool keeps up. So pauses
/// and retries end, while a stall of the process uses up no timeout. The date is the system's.
/// </summary>
internal class PacedClock : TimeProvider
{
    // A longer gap between two beats counts as this much.
    private static readonly TimeSpan GapMax = TimeSpan.FromMilliseconds(20);

    // During a stall, each reading moves the clock by up to this much, so that no measured step has the duration zero.
    private static readonly long StallStep = System.TimestampFrequency / 500_000;
    private static readonly Lock BeatGate = new();
    private static long _beatAt = System.GetTimestamp();
    private static long _lost;
    private static long _latest;
    private static long _readAt;

    static PacedClock() => _ = BeatAsync();

    public static PacedClock Instance { get; } = new();

    public override long GetTimestamp()
    {
        lock (BeatGate)
        {
            long now = System.GetTimestamp();
            _latest = Math.Max(now - _lost - Overdue(now), _latest + Math.Min(StallStep, now - _readAt));
            _readAt = now;
            return _latest;
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        PacedTimer timer = new(callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private static long Overdue(long now) => Math.Max(0, now - _beatAt - (long)(GapMax.TotalSeconds * System.TimestampFrequency));

    private static async Task BeatAsync()
    {
        while (true)
        {
            await Task.Delay(GapMax / 2, System).ConfigureAwait(false);

            // Timers overtake the pool's queue. This waits in it.
            await Task.Yield();
            lock (BeatGate)
            {
                long now = System.GetTimestamp();
                _lost += Overdue(now);
                _beatAt = now;
            }
        }
    }

    private sealed class PacedTimer : ITimer
    {
        private readonly Lock _gate = new();
        private readonly ITimer _timer;
        private long _setAt;
        private TimeSpan _dueTime;
        private TimeSpan _period;

        public PacedTimer(TimerCallback callback, object? state) =>
            _timer = System.CreateTimer(_ => FireIfDue(callback, state), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                (_setAt, _dueTime, _period) = (Instance.GetTimestamp(), dueTime, period);
                return _timer.Change(dueTime, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose() => _timer.Dispose();

        public ValueTask DisposeAsync() => _timer.DisposeAsync();

        private void FireIfDue(TimerCallback callback, object? state)
        {
            lock (_gate)
            {
                if (_dueTime == Timeout.InfiniteTimeSpan)
                {
                    return;
                }
                TimeSpan left = _dueTime - Instance.GetElapsedTime(_setAt);
                if (left > TimeSpan.Zero)
                {
                    _timer.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
                    return;
                }
                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }
            callback(state);
        }
    }
}

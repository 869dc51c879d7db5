namespace StreamHouse.Testing;

/// <summary>
/// A clock that runs like the system's, and that a test can move forward. It keeps running, because clients wait for the server's timers. The code
/// under test can use the same clock. Thread-safe.
/// </summary>
public sealed class TestClock : TimeProvider
{
    private static readonly TimeSpan LeadMax = TimeSpan.FromDays(100 * 365);

    private readonly Lock _gate = new();
    private readonly HashSet<MovedTimer> _armed = [];
    private long _leadTicks;

    /// <summary>Timestamps are ticks of <see cref="TimeSpan"/>, so that a lead of years fits.</summary>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    internal Action? BeforeAdvance { get; set; }

    /// <summary>Moves the clock forward. Timers that are due then fire on other threads, and a repeating one fires once.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative, or the clock would be more than 100 years ahead.</exception>
    public void Advance(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        BeforeAdvance?.Invoke();
        lock (_gate)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(time, LeadMax - TimeSpan.FromTicks(_leadTicks));
            Volatile.Write(ref _leadTicks, _leadTicks + time.Ticks);
            foreach (MovedTimer timer in _armed)
            {
                timer.Rearm();
            }
        }
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref _leadTicks));

    /// <inheritdoc/>
    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Volatile.Read(ref _leadTicks);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        MovedTimer timer = new(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>A timer of the system that is set again when the clock moves. The clock's lock guards its fields.</summary>
    private sealed class MovedTimer : ITimer
    {
        private readonly TestClock _clock;
        private readonly TimerCallback _callback;
        private readonly object? _state;
        private readonly ITimer _system;
        private long _dueAt;
        private TimeSpan _period;
        private bool _isDisposed;

        public MovedTimer(TestClock clock, TimerCallback callback, object? state)
        {
            (_clock, _callback, _state) = (clock, callback, state);
            _system = System.CreateTimer(static timer => ((MovedTimer)timer!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_clock._gate)
            {
                _period = period;
                if (_isDisposed || dueTime == Timeout.InfiniteTimeSpan)
                {
                    _clock._armed.Remove(this);
                    return !_isDisposed && _system.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                }
                ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
                _dueAt = _clock.GetTimestamp() + dueTime.Ticks;
                Rearm();
                _clock._armed.Add(this);
                return true;
            }
        }

        public void Rearm() => _system.Change(
            TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, _dueAt - _clock.GetTimestamp()) / (double)TimeSpan.TicksPerMillisecond)),
            Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            Disarm();
            _system.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Disarm();
            return _system.DisposeAsync();
        }

        private void Disarm()
        {
            lock (_clock._gate)
            {
                _isDisposed = true;
                _clock._armed.Remove(this);
            }
        }

        private void Fire()
        {
            lock (_clock._gate)
            {
                if (!_clock._armed.Contains(this))
                {
                    return;
                }
                if (_clock.GetTimestamp() < _dueAt)
                {
                    Rearm();
                    return;
                }
                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }
            _callback(_state);
        }
    }
}

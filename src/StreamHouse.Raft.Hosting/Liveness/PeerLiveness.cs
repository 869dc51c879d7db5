namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Decides whether one peer is alive. The result affects only timing. It never grants a vote or a read.</summary>
/// <remarks>
/// Suspicion accrues with the silence, by <see cref="PhiAccrual"/>. Pauses of a process follow no normal distribution, so the longest recent one is
/// allowed twice over first. A busy machine then causes one needless election, and not a series.
/// </remarks>
/// <param name="changed">Called after <see cref="IsAlive"/> has changed.</param>
/// <param name="pause">The pause that is always allowed.</param>
internal sealed class PeerLiveness(TimeSpan tick, Action changed, TimeSpan pause = default)
{
    /// <summary>A longer silence was an outage, and says nothing about the next heartbeat.</summary>
    private const int LatenessTicksMax = 100;

    private static readonly TimeSpan LatenessHalfLife = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly PhiAccrual _accrual = new();
    private TimeProvider? _clock;
    private long _heartbeatAt;
    private TimeSpan _interval;
    private TimeSpan _silence;
    private TimeSpan _lateness;
    private bool _isSilenceExplained = true;
    private volatile bool _isAlive;
    private volatile bool _wasHeard;
    private volatile bool _isKnown;

    public bool IsAlive => _isAlive;

    /// <summary>Whether there is evidence against the peer. A peer that has just been added is neither alive nor down.</summary>
    public bool IsDown => _isKnown && !_isAlive;

    /// <summary>How late the next heartbeat is by the clock, which is finer than the ticks of an idle node. Null without a clock.</summary>
    public TimeSpan? Overdue
    {
        get
        {
            lock (_lock)
            {
                return _clock?.GetElapsedTime(_heartbeatAt) - _interval;
            }
        }
    }

    private double Phi => _accrual.PhiOf(_silence - _interval - (2 * _lateness > pause ? 2 * _lateness : pause), _interval);

    /// <summary>Sets the clock of <see cref="Overdue"/>. Suspicion never reads it.</summary>
    public PeerLiveness TimedBy(TimeProvider clock)
    {
        _clock = clock;
        return this;
    }

    /// <summary>Any frame counts as a sign of life, because a heartbeat can wait behind other messages.</summary>
    public void OnFrame() => _wasHeard = true;

    public void OnHeartbeat(Heartbeat heartbeat)
    {
        lock (_lock)
        {
            if (_isAlive)
            {
                _accrual.Add(_silence - _interval);
            }
            EndSilence();
            (_interval, _wasHeard) = (TimeSpan.FromMilliseconds(heartbeat.NextMilliseconds), true);
            _heartbeatAt = _clock?.GetTimestamp() ?? 0;
            Set(heartbeat.IsAble);
            _isKnown = true;
        }
    }

    public void OnPortClosed()
    {
        lock (_lock)
        {
            (_isSilenceExplained, _wasHeard, _isKnown) = (true, false, true);
            Set(false);
        }
    }

    /// <summary>Counts time in which this process was running.</summary>
    public void Advance(TimeSpan elapsed)
    {
        lock (_lock)
        {
            _lateness *= Math.Pow(0.5, elapsed / LatenessHalfLife);
            if (_wasHeard)
            {
                _wasHeard = false;
                EndSilence();
                return;
            }
            _silence += elapsed;
            Set(_isAlive && Phi <= PhiAccrual.Threshold);
        }
    }

    private void EndSilence()
    {
        TimeSpan late = _silence - _interval;
        _lateness = !_isSilenceExplained && late > _lateness && late <= (tick * LatenessTicksMax) + (2 * pause) ? late : _lateness;
        (_silence, _isSilenceExplained) = (TimeSpan.Zero, false);
    }

    private void Set(bool isAlive)
    {
        if (_isAlive != isAlive)
        {
            _isAlive = isAlive;
            changed();
        }
    }
}

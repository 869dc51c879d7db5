namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Decides whether one peer is alive. The result affects only timing. It never grants a vote or a read.</summary>
/// <remarks>A peer whose heartbeats were late recently gets more time. So a busy machine causes one needless election, and not a series.</remarks>
/// <param name="changed">Called after <see cref="IsAlive"/> has changed.</param>
internal sealed class PeerLiveness(TimeSpan tick, Action changed)
{
    /// <summary>A longer silence was an outage, and says nothing about the next heartbeat.</summary>
    private const int LatenessTicksMax = 100;

    private static readonly TimeSpan LatenessHalfLife = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private TimeSpan _interval;
    private TimeSpan _silence;
    private TimeSpan _lateness;
    private bool _isSilenceExplained = true;
    private volatile bool _isAlive;
    private volatile bool _wasHeard;

    public bool IsAlive => _isAlive;

    /// <summary>Any frame counts as a sign of life, because a heartbeat can wait behind other messages.</summary>
    public void OnFrame() => _wasHeard = true;

    public void OnHeartbeat(Heartbeat heartbeat)
    {
        lock (_lock)
        {
            EndSilence();
            (_interval, _wasHeard) = (TimeSpan.FromMilliseconds(heartbeat.NextMilliseconds), true);
            Set(heartbeat.IsAble);
        }
    }

    public void OnPortClosed()
    {
        lock (_lock)
        {
            (_isSilenceExplained, _wasHeard) = (true, false);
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

            // The peer may miss one heartbeat, and be late with the next.
            _silence += elapsed;
            Set(_isAlive && _silence <= (_interval * 8 / 3) + (2 * _lateness));
        }
    }

    private void EndSilence()
    {
        TimeSpan late = _silence - _interval;
        _lateness = !_isSilenceExplained && late > _lateness && late <= tick * LatenessTicksMax ? late : _lateness;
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

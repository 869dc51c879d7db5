namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Decides whether one peer is alive. The result only changes when groups act. It never grants a vote or a read.</summary>
/// <param name="changed">Called after <see cref="IsAlive"/> has changed.</param>
internal sealed class PeerLiveness(Action changed)
{
    private readonly Lock _lock = new();
    private TimeSpan _patience;
    private TimeSpan _silence;
    private volatile bool _isAlive;
    private volatile bool _wasHeard;

    public bool IsAlive => _isAlive;

    /// <summary>Any frame counts as a sign of life, because a heartbeat can wait behind other messages.</summary>
    public void OnFrame() => _wasHeard = true;

    public void OnHeartbeat(Heartbeat heartbeat)
    {
        lock (_lock)
        {
            // The peer may miss one heartbeat, and be late with the next.
            (_patience, _wasHeard) = (TimeSpan.FromMilliseconds(heartbeat.NextMilliseconds * 8.0 / 3), true);
            Set(heartbeat.IsAble);
        }
    }

    public void OnPortClosed()
    {
        lock (_lock)
        {
            Set(false);
        }
    }

    /// <summary>Counts time in which this process was running.</summary>
    public void Advance(TimeSpan elapsed)
    {
        lock (_lock)
        {
            (_silence, _wasHeard) = (_wasHeard ? TimeSpan.Zero : _silence + elapsed, false);
            Set(_isAlive && _silence <= _patience);
        }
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

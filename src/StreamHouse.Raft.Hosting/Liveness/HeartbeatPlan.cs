namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Thins out the node's heartbeats for one peer. Only a follower of an awake group needs the fast ones.</summary>
internal sealed class HeartbeatPlan(TimeSpan tick)
{
    private readonly TimeSpan _slow = tick * Pacemaker.IdleHeartbeatTicks;
    private volatile bool _wasLed;
    private TimeSpan _fastUntil;
    private TimeSpan _dueAt;
    private TimeSpan _announced;

    /// <summary>Notes that a leader on this node has sent the peer a message. Any thread may call it.</summary>
    public void OnLed() => _wasLed = true;

    /// <summary>Returns the interval to announce, or null if the peer does not get this heartbeat of the node.</summary>
    /// <param name="now">The time since the node's start.</param>
    /// <param name="next">The time until the node's next heartbeat.</param>
    public TimeSpan? Choose(TimeSpan now, TimeSpan next)
    {
        if (_wasLed)
        {
            (_wasLed, _fastUntil) = (false, now + (2 * _slow));
        }
        TimeSpan interval = now < _fastUntil ? next : _slow;
        if (interval != next && interval == _announced && now + next <= _dueAt)
        {
            return null;
        }
        (_announced, _dueAt) = (interval, now + interval);
        return interval;
    }
}

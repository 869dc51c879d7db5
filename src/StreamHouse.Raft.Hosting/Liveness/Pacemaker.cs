namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Turns the passing of time into ticks and heartbeats. A node whose groups all sleep has no ticks, and rare heartbeats.</summary>
internal sealed class Pacemaker(TimeSpan tick)
{
    public const int HeartbeatTicks = 3;
    public const int IdleHeartbeatTicks = 40;

    private TimeSpan _untilHeartbeat;
    private bool _hasAnnouncedIdle;

    /// <summary>The time until the next call of <see cref="Advance"/>.</summary>
    public TimeSpan Delay { get; private set; }

    /// <summary>Returns the elapsed time, minus stalls of this process. If a heartbeat is due, also returns the time until the next one.</summary>
    /// <param name="elapsed">The time since the last call.</param>
    /// <param name="isIdle">Whether all groups sleep.</param>
    public (TimeSpan Counted, TimeSpan? Heartbeat) Advance(TimeSpan elapsed, bool isIdle)
    {
        // After a stall of this process, the peers' frames still wait in the sockets. The stall must not count as their silence.
        TimeSpan counted = elapsed < Delay + tick ? elapsed : Delay + tick;
        _untilHeartbeat -= elapsed;
        TimeSpan? heartbeat = null;
        if (_untilHeartbeat < tick / 2 || (_hasAnnouncedIdle && !isIdle))
        {
            heartbeat = _untilHeartbeat = tick * (isIdle ? IdleHeartbeatTicks : HeartbeatTicks);
            _hasAnnouncedIdle = isIdle;
        }
        Delay = _hasAnnouncedIdle ? _untilHeartbeat : tick;
        return (counted, heartbeat);
    }
}

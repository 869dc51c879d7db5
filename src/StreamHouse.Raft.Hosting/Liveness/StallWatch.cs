namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>
/// Notices stalls of this process that may have made its peers elect other leaders. After one, their old heartbeats still wait in the sockets, and
/// prove nothing. One thread advances it, and any thread may ask.
/// </summary>
/// <param name="pause">The pause that the peers always allow.</param>
internal sealed class StallWatch(TimeProvider clock, TimeSpan tick, TimeSpan pause)
{
    /// <summary>The time in which the result of such an election arrives.</summary>
    private const int SettleTicks = 100;

    private long _stalledFrom = long.MaxValue;
    private long _settledAt = long.MinValue;

    /// <summary>A delay up to this causes no suspicion.</summary>
    public TimeSpan Slack { get; } = pause > 4 * tick ? pause / 2 : 2 * tick;

    /// <summary>False during a stall, even before the clock's thread has run again, and for a while after it.</summary>
    public bool IsSteady => clock.GetTimestamp() is var now && now < Volatile.Read(ref _stalledFrom) && now >= Volatile.Read(ref _settledAt);

    /// <param name="now">A timestamp of the clock.</param>
    /// <param name="delay">The time until the next call.</param>
    public void Advance(long now, TimeSpan delay)
    {
        if (now >= _stalledFrom)
        {
            Volatile.Write(ref _settledAt, After(now, SettleTicks * tick));
        }
        Volatile.Write(ref _stalledFrom, After(now, delay + Slack));
    }

    private long After(long timestamp, TimeSpan time) => timestamp + (long)(time.TotalSeconds * clock.TimestampFrequency);
}

using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>A clock whose readings a test can stop or move forward. Its timers keep running, so short pauses end by themselves.</summary>
internal sealed class JumpingClock : PacedClock
{
    private long _jumpedTicks;
    private long _shiftedTicks;
    private long _stoppedAt;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>From now on a microsecond passes with each timestamp, however slow the machine is.</summary>
    public void Stop() => Volatile.Write(ref _stoppedAt, Instance.GetElapsedTime(0).Ticks);

    /// <summary>Moves the date and the timestamps, as if the time had passed. No timer fires sooner.</summary>
    public void Advance(TimeSpan by) => Interlocked.Add(ref _jumpedTicks, by.Ticks);

    /// <summary>Moves only the date.</summary>
    public void Shift(TimeSpan by) => Interlocked.Add(ref _shiftedTicks, by.Ticks);

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref _jumpedTicks) + Volatile.Read(ref _shiftedTicks));

    public override long GetTimestamp()
    {
        bool runs = Volatile.Read(ref _stoppedAt) == 0;
        long ticks = runs ? Instance.GetElapsedTime(0).Ticks : Interlocked.Add(ref _stoppedAt, TimeSpan.TicksPerMicrosecond);
        return ticks + Volatile.Read(ref _jumpedTicks);
    }
}

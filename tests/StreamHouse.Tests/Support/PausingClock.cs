namespace StreamHouse.Tests.Support;

/// <summary>A clock that runs an action inside the next read of the time.</summary>
internal sealed class PausingClock(TimeProvider time) : TimeProvider
{
    private Action? _onNextRead;

    public Action? OnNextRead
    {
        set => _onNextRead = value;
    }

    public override long TimestampFrequency => time.TimestampFrequency;

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);

    public override DateTimeOffset GetUtcNow()
    {
        Interlocked.Exchange(ref _onNextRead, null)?.Invoke();
        return time.GetUtcNow();
    }
}

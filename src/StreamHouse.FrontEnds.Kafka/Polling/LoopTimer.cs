namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>A timer of an event loop. Unlike other timers, disposing it does not wait for a running callback.</summary>
internal sealed class LoopTimer(LoopTimers timers, TimerCallback callback, object? state) : ITimer
{
    /// <summary>The callback.</summary>
    public TimerCallback Callback { get; } = callback;

    /// <summary>The callback's argument.</summary>
    public object? State { get; } = state;

    /// <summary>Time between calls; zero or negative for a single call. The timers' lock guards this and the following properties.</summary>
    public TimeSpan Period { get; set; }

    /// <summary>The timer that takes over after the loop has ended; null before.</summary>
    public ITimer? Successor { get; set; }

    /// <summary>Whether the timer has been disposed.</summary>
    public bool IsDisposed { get; set; }

    /// <inheritdoc/>
    public bool Change(TimeSpan dueTime, TimeSpan period) => timers.Set(this, dueTime, period);

    /// <inheritdoc/>
    public void Dispose() => timers.Remove(this);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// The system clock. Its timers call back on the event loop if they were created there (see <see cref="EventLoop.Stay"/>), otherwise on the pool. The
/// engine's long polls end by such timers.
/// </summary>
internal sealed class LoopClock : TimeProvider
{
    private LoopClock()
    {
    }

    /// <summary>The only instance, because it has no state.</summary>
    public static LoopClock Instance { get; } = new();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        SynchronizationContext.Current is LoopContext context
            ? context.Loop.CreateTimer(callback, state, dueTime, period)
            : base.CreateTimer(callback, state, dueTime, period);
}

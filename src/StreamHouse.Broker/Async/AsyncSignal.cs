using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Async;

/// <summary>
/// Wakes one waiting loop. Without a waiter, <see cref="Set"/> is remembered for the next wait. Several calls count as one.
/// </summary>
internal sealed class AsyncSignal(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource<bool>? _waiter;
    private bool _set;

    /// <summary>Wakes the waiter. Without one, the next wait returns at once.</summary>
    public void Set()
    {
        TaskCompletionSource<bool>? waiter;
        lock (_lock)
        {
            waiter = _waiter;
            _waiter = null;
            _set = waiter is null;
        }
        waiter?.TrySetResult(true);
    }

    /// <summary>Waits for <see cref="Set"/>. One caller at a time.</summary>
    /// <param name="timeout">The longest wait, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <returns>False if the wait timed out.</returns>
    public Task<bool> WaitAsync(TimeSpan timeout)
    {
        TaskCompletionSource<bool> waiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_set)
            {
                _set = false;
                return Task.FromResult(true);
            }

            // Only loops and uploads wait, and both fail the engine with this exception.
            Invariant.Check(_waiter is null, "One caller waits at a time.");
            _waiter = waiter;
        }
        return timeout == Timeout.InfiniteTimeSpan ? waiter.Task : WaitAtMostAsync(waiter, timeout);
    }

    private async Task<bool> WaitAtMostAsync(TaskCompletionSource<bool> waiter, TimeSpan timeout)
    {
        // Round up. Timers ignore fractions of a millisecond, so the wait would end too early.
        TimeSpan rounded = TimeSpan.FromMilliseconds(Math.Ceiling(timeout.TotalMilliseconds));
        await using (clock.CreateTimer(Expire, waiter, rounded, Timeout.InfiniteTimeSpan))
        {
            return await waiter.Task;
        }
    }

    private void Expire(object? state)
    {
        TaskCompletionSource<bool> waiter = (TaskCompletionSource<bool>)state!;
        lock (_lock)
        {
            if (_waiter == waiter)
            {
                _waiter = null;
            }
        }
        waiter.TrySetResult(false);
    }
}

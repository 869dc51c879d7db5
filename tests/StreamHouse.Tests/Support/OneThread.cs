using System.Collections.Concurrent;

namespace StreamHouse.Tests.Support;

/// <summary>
/// Runs asynchronous work and everything it awaits on the calling thread, in a deterministic order, even on a busy machine.
/// </summary>
internal sealed class OneThread : SynchronizationContext
{
    private static readonly TimeSpan ClockTimeMax = TimeSpan.FromMinutes(10);

    private readonly BlockingCollection<(SendOrPostCallback Callback, object? State)> _ready = [];

    private OneThread()
    {
    }

    /// <param name="work">The work.</param>
    /// <param name="clock">
    /// Jumps to its next timer whenever nothing is ready to run. So waiting takes no real time, and a busy machine changes no duration. The work must
    /// not wait for other threads then.
    /// </param>
    public static void Run(Func<Task> work, ManualTimeProvider? clock = null)
    {
        SynchronizationContext? before = Current;
        OneThread context = new();
        SetSynchronizationContext(context);
        try
        {
            Task task = work();
            task.ContinueWith(_ => context._ready.CompleteAdding(), TaskScheduler.Default);
            long began = clock?.GetTimestamp() ?? 0;
            while (!context._ready.IsCompleted)
            {
                if (context._ready.Count == 0 && !task.IsCompleted && clock?.TryAdvanceToNextTimer() == true)
                {
                    clock.GetElapsedTime(began).ShouldBeLessThan(ClockTimeMax, "The work does not end.");
                }
                else if (context._ready.TryTake(out (SendOrPostCallback Callback, object? State) next, Timeout.Infinite))
                {
                    next.Callback(next.State);
                }
            }
            task.GetAwaiter().GetResult();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (!_ready.IsAddingCompleted)
        {
            _ready.Add((d, state));
        }
    }

    public override void Send(SendOrPostCallback d, object? state) => d(state);
}

using System.Collections.Concurrent;

namespace StreamHouse.Tests.Support;

/// <summary>
/// Runs asynchronous work and everything it awaits on the calling thread, in a deterministic order, even on a busy machine.
/// </summary>
internal sealed class OneThread : SynchronizationContext
{
    private static readonly TimeSpan ClockTimeMax = TimeSpan.FromMinutes(10);

    private readonly BlockingCollection<(SendOrPostCallback Callback, object? State)> _ready = [];
    private readonly ManualTimeProvider? _clock;

    private OneThread(ManualTimeProvider? clock) => _clock = clock;

    /// <summary>The clock that the caller's thread moves, if any.</summary>
    public static ManualTimeProvider? Clock => (Current as OneThread)?._clock;

    /// <summary>Runs work with a new <see cref="Clock"/>, on which it must end within <see cref="Eventually.Limit"/>.</summary>
    public static void Simulate(Func<Task> work)
    {
        ManualTimeProvider clock = new();
        Run(() => work().WaitAsync(Eventually.Limit, clock), clock);
    }

    /// <summary>Lets time pass on the <see cref="Clock"/>. All work that is due before has run by then.</summary>
    public static Task PassAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Clock.ShouldNotBeNull());

    /// <summary>Lets time pass on the <see cref="Clock"/> until a condition is true.</summary>
    public static Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    /// <inheritdoc cref="UntilAsync(Func{bool})"/>
    public static async Task UntilAsync(Func<Task<bool>> condition, int stepMs = 10)
    {
        while (!await condition())
        {
            await PassAsync(stepMs);
        }
    }

    /// <summary>Completes when no other work is ready to run. No time passes.</summary>
    public static async Task IdleAsync()
    {
        while (Current.ShouldBeOfType<OneThread>()._ready.Count > 0)
        {
            await Task.Yield();
        }
    }

    /// <param name="work">The work.</param>
    /// <param name="clock">
    /// Jumps to its next timer whenever nothing is ready to run. So waiting takes no real time, and a busy machine changes no duration. The work must
    /// not wait for other threads then.
    /// </param>
    public static void Run(Func<Task> work, ManualTimeProvider? clock = null)
    {
        SynchronizationContext? before = Current;
        OneThread context = new(clock);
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
        try
        {
            _ready.Add((d, state));
        }
        catch (InvalidOperationException)
        {
            // The work has ended.
        }
    }

    public override void Send(SendOrPostCallback d, object? state) => d(state);
}

using StreamHouse.Client.Async;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>
/// A single-threaded world. Continuations queue here and run when the test says so. Time passes timer by timer. Code that escapes to another thread
/// never comes back, which fails the test.
/// </summary>
internal sealed class VirtualTime : ManualTimeProvider
{
    private readonly Loop _loop = new();

    public DateTimeOffset Now => GetUtcNow();

    /// <summary>Runs a test in this world.</summary>
    public void Run(Action test)
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(_loop);
        _loop.Thread = Environment.CurrentManagedThreadId;
        try
        {
            test();
            Settle();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    public override void Settle() => _loop.Drain();

    /// <summary>Advances the time until a task has completed, and returns its result.</summary>
    public T Await<T>(Task<T> task, int secondsMax = 600)
    {
        Await((Task)task, secondsMax);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Advances the time until a task has completed.</summary>
    public void Await(Task task, int secondsMax = 600)
    {
        Settle();
        DateTimeOffset limit = Now + TimeSpan.FromSeconds(secondsMax);
        while (!task.IsCompleted)
        {
            (Now < limit).ShouldBeTrue($"The task has not ended within {secondsMax} s.");
            Advance(TimeSpan.FromMilliseconds(1));
        }
        task.GetAwaiter().GetResult();
    }

    private sealed class Loop : SynchronizationContext, ISimulatedContext
    {
        private readonly Queue<(SendOrPostCallback Callback, object? State)> _queue = new();

        public int Thread { get; set; }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Environment.CurrentManagedThreadId.ShouldBe(Thread);
            _queue.Enqueue((d, state));
        }

        public void Drain()
        {
            while (_queue.TryDequeue(out (SendOrPostCallback Callback, object? State) next))
            {
                next.Callback(next.State);
            }
        }
    }
}

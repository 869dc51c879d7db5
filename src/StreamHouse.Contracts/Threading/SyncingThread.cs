namespace StreamHouse.Contracts.Threading;

/// <summary>
/// Lets the thread that has synced a batch also send its acknowledgement. Waking another thread would cost more than that work. The thread collects
/// the continuations and runs them between two writes, when it holds no lock. See ADR 5.
/// </summary>
public static class SyncingThread
{
    // The next sync waits for these. The pool runs the others.
    private const int CollectedMax = 32;

    private static readonly Collector Context = new();

    [ThreadStatic]
    private static Queue<(SendOrPostCallback Callback, object? State)>? _collected, _spare;

    /// <summary>Whether this thread collects continuations. Long work must leave it.</summary>
    public static bool IsCurrent => _collected is not null;

    /// <summary>Makes this thread collect continuations. It must call <see cref="RunCollected"/> before each wait.</summary>
    public static void Begin() => _collected = new();

    /// <summary>Runs the continuations that this thread has collected.</summary>
    public static void RunCollected()
    {
        while (_collected is { } collected && collected.TryDequeue(out (SendOrPostCallback Callback, object? State) next))
        {
            next.Callback(next.State);
        }
    }

    /// <summary>Runs an action after the continuations that this thread has collected so far, or at once if there are none.</summary>
    public static void RunLast(Action action)
    {
        ArgumentNullException.ThrowIfNull(action);
        if (_collected is { Count: > 0 } collected)
        {
            collected.Enqueue((static last => ((Action)last!)(), action));
        }
        else
        {
            action();
        }
    }

    /// <summary>Runs one step, and then the continuations that it has collected. The thread collects none afterwards.</summary>
    public static T Run<T>(Func<T> step)
    {
        ArgumentNullException.ThrowIfNull(step);
        _collected = _spare ??= new();
        try
        {
            T result = step();
            RunCollected();
            return result;
        }
        finally
        {
            _collected = null;
        }
    }

    /// <summary>Continues on the thread that completes the task if that one collects continuations, and otherwise on the pool.</summary>
    /// <param name="task">The task.</param>
    /// <param name="continuation">Must be short, and must neither block nor throw.</param>
    public static void ContinueAfter(Task task, Action continuation)
    {
        ArgumentNullException.ThrowIfNull(task);
        SynchronizationContext? own = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(Context);
        task.GetAwaiter().UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(own);
    }

    private sealed class Collector : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            if (_collected is { Count: < CollectedMax } collected)
            {
                collected.Enqueue((d, state));
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(static posted => posted.d(posted.state), (d, state), preferLocal: true);
            }
        }
    }
}

namespace StreamHouse.Contracts.Threading;

/// <summary>
/// Runs a chain of short continuations on one thread. The pool would wake further threads for each of them, which costs more than their work.
/// A chain begins on the pool, or on a thread that calls <see cref="Run"/>. So a thread of Raft or of a log never runs one. See ADR 55.
/// </summary>
internal static class Relay
{
    /// <summary>A thread takes this many continuations in one run. Further ones begin their own chains on the pool.</summary>
    public const int StepsMax = 64;

    private static readonly Chain Context = new();

    [ThreadStatic]
    private static Queue<(SendOrPostCallback Callback, object? State)>? _waiting;

    [ThreadStatic]
    private static int _steps;

    /// <summary>Whether other continuations may wait for this thread. Long work must leave it.</summary>
    public static bool IsCurrent => _steps > 0 || SynchronizationContext.Current == Context;

    /// <summary>
    /// Makes the later awaits of an asynchronous method resume in a chain, and those of the methods that it calls. Its caller keeps its own
    /// context. A simulation keeps its context too.
    /// </summary>
    public static void Join()
    {
        if (SynchronizationContext.Current is null || SharedThread.IsCurrent)
        {
            SynchronizationContext.SetSynchronizationContext(Context);
        }
    }

    /// <summary>Runs a step, and then the continuations that it has caused. The caller must hold no lock.</summary>
    public static void Run(SendOrPostCallback step, object? state)
    {
        SynchronizationContext? own = SynchronizationContext.Current;
        (_waiting ??= new()).Enqueue((step, state));
        _steps = 1;
        try
        {
            while (_waiting.TryDequeue(out (SendOrPostCallback Callback, object? State) next))
            {
                SynchronizationContext.SetSynchronizationContext(Context);
                next.Callback(next.State);
            }
        }
        finally
        {
            _steps = 0;
            SynchronizationContext.SetSynchronizationContext(own);
        }
    }

    private sealed class Chain : SynchronizationContext
    {
        public override SynchronizationContext CreateCopy() => this;

        public override void Post(SendOrPostCallback d, object? state)
        {
            if (_steps is > 0 and < StepsMax)
            {
                _steps++;
                _waiting!.Enqueue((d, state));
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(static posted => Run(posted.d, posted.state), (d, state), preferLocal: false);
            }
        }
    }
}

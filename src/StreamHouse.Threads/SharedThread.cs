namespace StreamHouse.Threads;

/// <summary>What a thread does for all topics. docs/internals/threads.md lists the threads of each role.</summary>
internal enum ThreadRole
{
    /// <summary>Nobody else waits for it, so it may run long work.</summary>
    None,

    /// <summary>It serves connections or the object folder, and collects no continuations.</summary>
    Loop,

    /// <summary>It syncs or applies batches, and collects their acknowledgements. It runs those between two writes, when it holds no lock.</summary>
    Syncing,

    /// <summary>It collects the short steps of a call between servers. See ADR 55.</summary>
    Chain,
}

/// <summary>
/// Knows the role of each thread, and lets a thread run the continuations that its own work has caused. Waking another thread for each of them
/// would cost more than their work.
/// </summary>
internal static class SharedThread
{
    /// <summary>A thread takes this many steps of a chain in one run. Further ones begin their own chains.</summary>
    public const int StepsMax = 64;

    // The next sync waits for these. The pool runs the others.
    private const int AcknowledgementsMax = 32;

    [ThreadStatic]
    private static ThreadRole _role;

    [ThreadStatic]
    private static Queue<(SendOrPostCallback Callback, object? State)>? _collected;

    [ThreadStatic]
    private static int _steps;

    /// <summary>Resumes on the thread that completes the task if that one syncs, and otherwise on the pool.</summary>
    public static SynchronizationContext Acknowledgements { get; } = new Collector(ThreadRole.Syncing);

    /// <summary>Resumes on the thread that completes the task if that one runs a chain, and otherwise in a new chain.</summary>
    public static SynchronizationContext Steps { get; } = new Collector(ThreadRole.Chain);

    /// <summary>The role of the current thread. One that syncs must call <see cref="RunCollected"/> before each wait.</summary>
    public static ThreadRole Role { get => _role; set => _role = value; }

    /// <summary>Whether others wait for the current thread.</summary>
    public static bool IsCurrent => _role != ThreadRole.None || SynchronizationContext.Current == Steps;

    /// <summary>Runs the acknowledgements that this thread has collected.</summary>
    public static void RunCollected()
    {
        if (_role == ThreadRole.Syncing)
        {
            Drain();
        }
    }

    /// <summary>Runs an action after the acknowledgements that this thread has collected so far, or at once if there are none.</summary>
    public static void RunLast(Action action)
    {
        if (_role == ThreadRole.Syncing && _collected is { Count: > 0 } collected)
        {
            collected.Enqueue((static last => ((Action)last!)(), action));
        }
        else
        {
            action();
        }
    }

    /// <summary>Runs a step in a role, and then the continuations that it has collected. The caller must hold no lock.</summary>
    public static TResult Run<TState, TResult>(ThreadRole role, Func<TState, TResult> step, TState state)
    {
        ThreadRole ownRole = _role;
        SynchronizationContext? ownContext = SynchronizationContext.Current;
        _role = role;
        _steps = 1;
        try
        {
            EnterChain();
            TResult result = step(state);
            Drain();
            return result;
        }
        finally
        {
            _role = ownRole;
            SynchronizationContext.SetSynchronizationContext(ownContext);
        }
    }

    /// <summary>Runs the first step of a chain on this thread.</summary>
    public static void RunChain(SendOrPostCallback step, object? state) => Run(
        ThreadRole.Chain,
        static first =>
        {
            first.step(first.state);
            return true;
        },
        (step, state));

    /// <summary>Runs it on a spare thread. So a thread of Raft or of a log never runs a chain.</summary>
    public static void BeginChain(SendOrPostCallback step, object? state) => SpareThreads.Run(() => RunChain(step, state));

    private static void Drain()
    {
        while (_collected is { } collected && collected.TryDequeue(out (SendOrPostCallback Callback, object? State) next))
        {
            EnterChain();
            next.Callback(next.State);
        }
    }

    private static void EnterChain()
    {
        if (_role == ThreadRole.Chain)
        {
            SynchronizationContext.SetSynchronizationContext(Steps);
        }
    }

    private sealed class Collector(ThreadRole role) : SynchronizationContext
    {
        public override SynchronizationContext CreateCopy() => this;

        public override void Post(SendOrPostCallback d, object? state)
        {
            if (_role == role && TryTakeRoom())
            {
                (_collected ??= new()).Enqueue((d, state));
            }
            else if (role == ThreadRole.Chain)
            {
                BeginChain(d, state);
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(static posted => posted.d(posted.state), (d, state), preferLocal: true);
            }
        }

        private bool TryTakeRoom() => role == ThreadRole.Chain ? _steps++ < StepsMax : (_collected?.Count ?? 0) < AcknowledgementsMax;
    }
}

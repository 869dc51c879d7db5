using System.Runtime.CompilerServices;

namespace StreamHouse.Contracts.Threading;

/// <summary>
/// Runs a chain of short continuations on one thread. The pool would wake further threads for each of them, which costs more than their work.
/// A chain begins with <see cref="RunElsewhere"/> or <see cref="Run"/>. So a thread of Raft or of a log never runs one. See ADR 55.
/// </summary>
internal static class Relay
{
    /// <summary>A thread takes this many continuations in one run. Further ones begin their own chains.</summary>
    public const int StepsMax = 64;

    private static readonly Chain Context = new();

    [ThreadStatic]
    private static Queue<(SendOrPostCallback Callback, object? State)>? _waiting;

    [ThreadStatic]
    private static int _steps;

    /// <summary>Gives a new chain its thread. The engine owns no threads, so a host may offer cheaper ones than the pool's.</summary>
    public static Action<Action> RunElsewhere { get; set; } =
        static chain => ThreadPool.UnsafeQueueUserWorkItem(static queued => queued(), chain, preferLocal: false);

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

    /// <summary>Keeps the tasks that begin before the result is disposed out of the chain. Use it around calls that can start a loop.</summary>
    public static Pause Suspend()
    {
        bool isJoined = SynchronizationContext.Current == Context;
        if (isJoined)
        {
            SynchronizationContext.SetSynchronizationContext(null);
        }
        return new(isJoined);
    }

    /// <summary>Makes the rest of a joined method the first step of a new chain. No continuation waits for that step, so it may be long.</summary>
    public static NewChain BeginAnewAsync() => default;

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

    private static void Begin(SendOrPostCallback step, object? state) => RunElsewhere(() => Run(step, state));

    /// <summary>The result of <see cref="Suspend"/>.</summary>
    internal readonly ref struct Pause(bool wasJoined) : IDisposable
    {
        public void Dispose()
        {
            if (wasJoined)
            {
                SynchronizationContext.SetSynchronizationContext(Context);
            }
        }
    }

    /// <summary>The awaiter of <see cref="BeginAnewAsync"/>.</summary>
    internal readonly struct NewChain : ICriticalNotifyCompletion
    {
        public bool IsCompleted => SynchronizationContext.Current != Context;

        public NewChain GetAwaiter() => this;

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => Begin(static rest => ((Action)rest!)(), continuation);

        public void GetResult()
        {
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
                Begin(d, state);
            }
        }
    }
}

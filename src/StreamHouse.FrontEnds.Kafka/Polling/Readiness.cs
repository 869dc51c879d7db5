using System.Threading.Tasks.Sources;

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// Tracks whether one direction of a socket is worth an attempt, and wakes its single user. The event loop reports changes only, so the user calls
/// <see cref="Tried"/> before each attempt to notice a change during it.
/// </summary>
internal sealed class Readiness : IValueTaskSource<int>, IThreadPoolWorkItem
{
    private const int Unknown = 0;
    private const int Worthwhile = 1;
    private const int Awaited = 2;
    private const int Claimed = 3;

    private ManualResetValueTaskSourceCore<int> _wait;
    private int _state;
    private volatile bool _ended;
    private bool _onPool;

    /// <summary>Call this before each attempt.</summary>
    public void Tried()
    {
        // End uses the opposite order. Otherwise each could miss the other's change.
        Interlocked.Exchange(ref _state, Unknown);
        if (_ended)
        {
            Volatile.Write(ref _state, Worthwhile);
        }
    }

    /// <summary>Marks that more is available, so that the next attempt need not wait.</summary>
    public void Set() => Volatile.Write(ref _state, Worthwhile);

    /// <summary>Completes when an attempt is worthwhile.</summary>
    /// <param name="onPool">Whether to resume on a pool thread. Otherwise the event loop's thread resumes and must not be blocked.</param>
    /// <returns>Zero, like a receive into an empty buffer.</returns>
    public ValueTask<int> WaitAsync(bool onPool)
    {
        _wait.Reset();
        _onPool = onPool;
        return Interlocked.CompareExchange(ref _state, Awaited, Unknown) == Unknown ? new ValueTask<int>(this, _wait.Version) : new ValueTask<int>(0);
    }

    /// <summary>Signals a change.</summary>
    /// <param name="mayRun">Whether the waiting user may resume on this thread.</param>
    public void Signal(bool mayRun)
    {
        if (Interlocked.Exchange(ref _state, Worthwhile) != Awaited)
        {
            return;
        }
        if (mayRun && !_onPool)
        {
            _wait.SetResult(0);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Takes over the duty to resume the waiting user. Call <see cref="EndClaim"/> soon, because no signal resumes it meanwhile.</summary>
    /// <returns>False if no user waits.</returns>
    public bool TryClaim() => Interlocked.CompareExchange(ref _state, Claimed, Awaited) == Awaited;

    /// <summary>Resumes the user on this thread if an attempt is worthwhile, or a signal has come. Otherwise the user waits on.</summary>
    public void EndClaim(bool isWorthwhile)
    {
        if (isWorthwhile || Interlocked.CompareExchange(ref _state, Awaited, Claimed) != Claimed)
        {
            Set();
            _wait.SetResult(0);
        }
    }

    /// <summary>Marks the end of this direction. No more changes follow, and every attempt returns immediately.</summary>
    public void End(bool mayRun)
    {
        _ended = true;
        Signal(mayRun);
    }

    void IThreadPoolWorkItem.Execute() => _wait.SetResult(0);

    int IValueTaskSource<int>.GetResult(short token) => _wait.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);
}

namespace StreamHouse.Client.Async;

/// <summary>
/// A first-in, first-out lock for async code. Unlike the framework's semaphore, it resumes waiters on the caller's scheduler, so a simulation stays
/// deterministic.
/// </summary>
internal sealed class AsyncLock
{
    private readonly Lock _gate = new();
    private readonly LinkedList<TaskCompletionSource> _waiting = new();
    private bool _isHeld;

    /// <summary>Takes the lock if it is free.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            if (_isHeld)
            {
                return false;
            }
            return _isHeld = true;
        }
    }

    /// <summary>Waits for the lock, behind earlier waiters.</summary>
    public ValueTask EnterAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        TaskCompletionSource turn;
        lock (_gate)
        {
            if (!_isHeld)
            {
                _isHeld = true;
                return default;
            }
            turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.AddLast(turn);
        }
        return new ValueTask(WaitAsync(turn, ct));
    }

    /// <summary>Like <see cref="EnterAsync"/>. Disposing of the result releases the lock.</summary>
    public async ValueTask<Scope> EnterScopeAsync(CancellationToken ct)
    {
        await EnterAsync(ct).OffContext();
        return new Scope(this);
    }

    /// <summary>Releases the lock to the next waiter.</summary>
    public void Exit()
    {
        lock (_gate)
        {
            if (_waiting.First is not { } next)
            {
                _isHeld = false;
                return;
            }
            _waiting.RemoveFirst();
            next.Value.SetResult();
        }
    }

    private async Task WaitAsync(TaskCompletionSource turn, CancellationToken ct)
    {
        try
        {
            await Waits.UntilAsync(turn.Task, ct).OffContext();
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                if (_waiting.Remove(turn))
                {
                    throw;
                }
            }

            // The lock was handed over before the cancellation: pass it on.
            Exit();
            throw;
        }
    }

    public readonly struct Scope(AsyncLock held) : IDisposable
    {
        public void Dispose() => held.Exit();
    }
}

using System.Threading.Tasks.Sources;
using StreamHouse.Threads;

namespace StreamHouse.Storage.NodeLogs;

/// <summary>
/// The thread that does all I/O of a log, in order. Code that awaits a write resumes on this thread. If it then writes again and the queue is empty,
/// the write runs inline, so a busy log writer never leaves the thread. Rare operations resume on the thread pool.
/// </summary>
internal sealed class DeviceThread : IDisposable
{
    private readonly Queue<DeviceOperation> _queue = new();
    private readonly ThreadSemaphore _queued = ThreadSemaphore.ForThisSystem();
    private readonly Thread _thread;
    private bool _stopping;

    public DeviceThread(string name)
    {
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Whether the caller runs on this thread and the queue is empty, so that it can do I/O inline.</summary>
    public bool CanRunInPlace
    {
        get
        {
            if (Thread.CurrentThread != _thread)
            {
                return false;
            }
            lock (_queue)
            {
                return _queue.Count == 0;
            }
        }
    }

    /// <summary>Queues an operation.</summary>
    /// <returns>False if the thread is stopping. The operation then never runs.</returns>
    public bool TryEnqueue(DeviceOperation operation)
    {
        lock (_queue)
        {
            if (_stopping)
            {
                return false;
            }
            _queue.Enqueue(operation);
        }
        _queued.Release();
        return true;
    }

    /// <summary>Runs a rare operation on the thread.</summary>
    public Task<T> RunAsync<T>(Func<T> action)
    {
        var operation = new FunctionOperation<T>(action);
        ObjectDisposedException.ThrowIf(!TryEnqueue(operation), this);
        return operation.Result;
    }

    /// <summary>Finishes queued operations, then stops the thread.</summary>
    public void Dispose()
    {
        lock (_queue)
        {
            _stopping = true;
        }
        _queued.Release();
        if (Thread.CurrentThread != _thread)
        {
            _thread.Join();
        }
    }

    private void Run()
    {
        SharedThread.Role = ThreadRole.Syncing;
        ShortTurns.Ask();
        while (true)
        {
            _queued.Wait();
            DeviceOperation? operation;
            lock (_queue)
            {
                // Only Dispose wakes the thread without an operation.
                if (!_queue.TryDequeue(out operation))
                {
                    return;
                }
            }
            operation.Run();
            SharedThread.RunCollected();
        }
    }

    private sealed class FunctionOperation<T>(Func<T> action) : DeviceOperation
    {
        // Code that opens or closes a log must not resume on this thread, because it would block the I/O that it waits for.
        private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Result => _done.Task;

        public override void Run()
        {
            T result;
            try
            {
                result = action();
            }
            catch (Exception e)
            {
                _done.SetException(e);
                return;
            }
            _done.SetResult(result);
        }
    }
}

/// <summary>An operation for the device's thread.</summary>
internal abstract class DeviceOperation
{
    public abstract void Run();
}

/// <summary>
/// An operation that can be awaited without allocation. It is queued when the awaiter registers its continuation. The continuation therefore always
/// runs on the device's thread, never on the caller's stack.
/// </summary>
internal abstract class AwaitedOperation(DeviceThread thread) : DeviceOperation, IValueTaskSource
{
    private Action<object?>? _continuation;
    private object? _state;
    private SynchronizationContext? _context;
    private Exception? _failure;
    private bool _completed;
    private short _version;

    public ValueTask Task => new(this, _version);

    public ValueTaskSourceStatus GetStatus(short token)
    {
        Check(token);
        return !_completed ? ValueTaskSourceStatus.Pending : _failure is null ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Faulted;
    }

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        Check(token);
        _continuation = continuation;
        _state = state;
        _context = flags.HasFlag(ValueTaskSourceOnCompletedFlags.UseSchedulingContext) ? SynchronizationContext.Current : null;
        if (!thread.TryEnqueue(this))
        {
            // OnCompleted must not throw, so report the failure through the awaiter. Use the thread pool, so that the continuation does not run on
            // the caller's stack.
            _failure = new ObjectDisposedException(nameof(FolderLogDevice));
            ThreadPool.UnsafeQueueUserWorkItem(static operation => operation.Complete(), this, preferLocal: false);
        }
    }

    public void GetResult(short token)
    {
        Check(token);
        Exception? failure = _failure;
        _continuation = null;
        _state = null;
        _context = null;
        _failure = null;
        _completed = false;
        _version++;
        Recycle();
        if (failure is not null)
        {
            throw failure;
        }
    }

    public override void Run()
    {
        try
        {
            Execute();
        }
        catch (Exception e)
        {
            _failure = e;
        }
        Complete();
    }

    protected abstract void Execute();

    /// <summary>Makes the operation available for reuse.</summary>
    protected abstract void Recycle();

    private void Complete()
    {
        Action<object?> continuation = _continuation!;
        object? state = _state;
        SynchronizationContext? context = _context;
        _completed = true;
        if (context is null)
        {
            continuation(state);
        }
        else
        {
            context.Post(_ => continuation(state), null);
        }
    }

    private void Check(short token)
    {
        if (token != _version)
        {
            throw new InvalidOperationException("A device operation was awaited twice.");
        }
    }
}

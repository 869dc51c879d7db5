namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// Serves one connection of an event loop for as long as its client asks for one long response after another. The client then wakes this thread
/// directly, instead of the loop and then a pool thread. The thread starts on demand, and ends when it has no work. Thread-safe.
/// </summary>
internal sealed class BulkThread
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(1);

    [ThreadStatic]
    private static BulkThread? _current;

    private readonly object _gate = new();
    private Action? _next;
    private bool _isBusy;
    private bool _isRunning;

    /// <summary>Whether the current thread is a bulk thread. It may wait briefly for a socket, because no other connection waits for it.</summary>
    public static bool IsCurrent => _current is not null;

    /// <summary>Runs a step on the thread. A step may hand over its successor, which runs after it has returned.</summary>
    /// <param name="step">Must not throw.</param>
    /// <returns>False if the thread has other work.</returns>
    public bool TryRun(Action step)
    {
        lock (_gate)
        {
            if (_next is not null || (_isBusy && _current != this))
            {
                return false;
            }
            if (!_isRunning)
            {
                new Thread(Run) { IsBackground = true, Name = "kafka-bulk" }.UnsafeStart();
                _isRunning = true;
            }
            _next = step;
            Monitor.Pulse(_gate);
            return true;
        }
    }

    private void Run()
    {
        _current = this;
        while (Take() is { } step)
        {
            step();
        }
    }

    private Action? Take()
    {
        lock (_gate)
        {
            _isBusy = false;
            if (_next is null)
            {
                Monitor.Wait(_gate, IdleMax);
            }
            (Action? step, _next) = (_next, null);
            _isBusy = _isRunning = step is not null;
            return step;
        }
    }
}

using StreamHouse.Threads;

namespace StreamHouse.Raft.Hosting.Loops;

/// <summary>Runs a loop on a thread of its own.</summary>
internal sealed class ThreadLoop(string name, Func<TimeSpan> step) : IHostLoop
{
    private readonly object _lock = new();
    private readonly Lock _stepping = new();

    // It wakes a thread with fewer context switches than the lock does, but has no timeout.
    private readonly ThreadSemaphore _parking = ThreadSemaphore.ForThisSystem();
    private Thread? _thread;
    private bool _isWoken;
    private bool _isParked;
    private volatile bool _isStopped;

    public void Start()
    {
        _thread = new(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    public void Wake()
    {
        lock (_lock)
        {
            if (!_isParked)
            {
                _isWoken = true;
                Monitor.Pulse(_lock);
                return;
            }
            _isParked = false;
        }
        _parking.Release();
    }

    public bool TryStepHere()
    {
        if (!_stepping.TryEnter())
        {
            return false;
        }
        try
        {
            bool steps = !_isStopped;
            if (steps)
            {
                step();
            }
            return steps;
        }
        finally
        {
            _stepping.Exit();
        }
    }

    public void Stop()
    {
        _isStopped = true;
        Wake();
        _thread?.Join();

        // Another thread may still run a step.
        _stepping.EnterScope().Dispose();
    }

    private void Run()
    {
        while (!_isStopped)
        {
            TimeSpan delay;
            lock (_stepping)
            {
                delay = step();
            }
            if (delay != TimeSpan.Zero)
            {
                Wait(delay);
            }
        }
    }

    private void Wait(TimeSpan delay)
    {
        lock (_lock)
        {
            if (_isWoken || delay != Timeout.InfiniteTimeSpan)
            {
                if (!_isWoken)
                {
                    Monitor.Wait(_lock, delay);
                }
                _isWoken = false;
                return;
            }
            _isParked = true;
        }
        _parking.Wait();
    }
}

using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Raft.Hosting.Loops;

/// <summary>Runs a loop on a thread of its own.</summary>
internal sealed class ThreadLoop(string name, Func<TimeSpan> step) : IHostLoop
{
    private readonly object _lock = new();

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

    public void Stop()
    {
        _isStopped = true;
        Wake();
        _thread?.Join();
    }

    private void Run()
    {
        while (!_isStopped)
        {
            TimeSpan delay = step();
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

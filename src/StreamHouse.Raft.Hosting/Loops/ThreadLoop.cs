namespace StreamHouse.Raft.Hosting.Loops;

/// <summary>Runs a loop on a thread of its own.</summary>
internal sealed class ThreadLoop(string name, Func<TimeSpan> step) : IHostLoop
{
    private readonly object _lock = new();
    private Thread? _thread;
    private bool _isWoken;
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
            _isWoken = true;
            Monitor.Pulse(_lock);
        }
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
            if (delay == TimeSpan.Zero)
            {
                continue;
            }
            lock (_lock)
            {
                if (!_isWoken)
                {
                    Monitor.Wait(_lock, delay);
                }
                _isWoken = false;
            }
        }
    }
}

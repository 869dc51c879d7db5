namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>Starts a thread with a connection when calls wait and all others are busy. The last thread to become idle gets the next call.</summary>
internal sealed class PostgresWorkers(int workersMax, PostgresQueue queue, PostgresServers servers)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly List<SemaphoreSlim> _idle = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _working;
    private int _threads;
    private bool _isStopping;

    /// <summary>Counts the workers.</summary>
    public (int Busy, int Idle) Count()
    {
        lock (_lock)
        {
            return (_working - _idle.Count, _idle.Count);
        }
    }

    /// <summary>Lets a worker look for calls. Returns false if the store is closed.</summary>
    public bool TryWake()
    {
        lock (_lock)
        {
            if (_isStopping)
            {
                return false;
            }
            if (_idle.Count > 0)
            {
                _idle[^1].Release();
                _idle.RemoveAt(_idle.Count - 1);
            }
            else if (_working < workersMax)
            {
                _working++;
                _threads++;
                new Thread(Loop) { Name = "metadata", IsBackground = true }.Start();
            }
            return true;
        }
    }

    /// <summary>Ends the waiting calls, then closes all connections.</summary>
    public Task StopAsync()
    {
        lock (_lock)
        {
            _isStopping = true;
            _idle.ForEach(worker => worker.Release());
            _idle.Clear();
            if (_threads == 0)
            {
                _ended.TrySetResult();
            }
        }
        servers.StopWaiting();
        return _ended.Task;
    }

    private void Loop()
    {
        using (SemaphoreSlim wake = new(0))
        using (PostgresWorker worker = new(queue, servers))
        {
            while (WaitForWork(wake))
            {
                // Wake another worker if this one leaves calls in the queue.
                worker.RunNext(taken: () => _ = queue.HasWork && TryWake());
            }
        }
        lock (_lock)
        {
            _threads--;
            if (_threads == 0 && _isStopping)
            {
                _ended.TrySetResult();
            }
        }
    }

    // Returns false if the worker must end.
    private bool WaitForWork(SemaphoreSlim wake)
    {
        while (true)
        {
            lock (_lock)
            {
                if (queue.HasWork)
                {
                    return true;
                }
                if (_isStopping)
                {
                    return false;
                }
                _idle.Add(wake);
            }
            if (!wake.Wait(IdleTimeout))
            {
                lock (_lock)
                {
                    if (_idle.Remove(wake))
                    {
                        _working--;
                        return false;
                    }
                }
                wake.Wait();
            }
        }
    }
}

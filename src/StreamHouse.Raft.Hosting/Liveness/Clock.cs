using System.Diagnostics;

namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>The only timer of a node. It has a thread of its own, so that a busy thread pool or worker does not delay heartbeats.</summary>
internal sealed class Clock
{
    private readonly object _lock = new();
    private Thread? _thread;
    private bool _isInterrupted;
    private bool _isStopped;

    /// <param name="advance">Gets the time since its last call, and returns the delay until the next.</param>
    public void Start(Func<TimeSpan, TimeSpan> advance)
    {
        _thread = new(() => Run(advance)) { Name = "raft clock", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Ends the present delay.</summary>
    public void Interrupt()
    {
        lock (_lock)
        {
            _isInterrupted = true;
            Monitor.Pulse(_lock);
        }
    }

    public void Stop()
    {
        Volatile.Write(ref _isStopped, true);
        Interrupt();
        _thread?.Join();
    }

    private void Run(Func<TimeSpan, TimeSpan> advance)
    {
        long last = Stopwatch.GetTimestamp();
        while (!Volatile.Read(ref _isStopped))
        {
            long now = Stopwatch.GetTimestamp();
            TimeSpan delay = advance(Stopwatch.GetElapsedTime(last, now));
            last = now;
            lock (_lock)
            {
                if (!_isInterrupted)
                {
                    Monitor.Wait(_lock, delay);
                }
                _isInterrupted = false;
            }
        }
    }
}

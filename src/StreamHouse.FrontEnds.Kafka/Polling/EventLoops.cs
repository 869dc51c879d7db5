namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>The event loops of the process. Each socket is assigned to one of them for its life.</summary>
internal sealed class EventLoops : IDisposable
{
    // Long requests move off the event loop, because one loop serves the short requests of several cores.
    private const int CoresPerLoop = 4;

    private readonly EventLoop[] _loops = new EventLoop[Math.Max(1, Environment.ProcessorCount / CoresPerLoop)];
    private uint _next;

    /// <summary>Starts the threads.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public EventLoops()
    {
        try
        {
            for (int i = 0; i < _loops.Length; i++)
            {
                _loops[i] = new EventLoop();
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Returns the loop for the next socket.</summary>
    public EventLoop Next() => _loops[Interlocked.Increment(ref _next) % (uint)_loops.Length];

    /// <summary>Ends the threads. All sockets must be closed.</summary>
    public void Dispose()
    {
        foreach (EventLoop? loop in _loops)
        {
            loop?.Dispose();
        }
    }
}

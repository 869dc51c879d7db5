namespace StreamHouse.Broker.Async;

/// <summary>Runs the work of each key one at a time, in the order of the calls. Keys without work take no memory. Thread-safe.</summary>
internal sealed class KeyedGates
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, AsyncGate> _gates = new(StringComparer.Ordinal);

    /// <summary>Runs <paramref name="work"/> after all earlier work of the key has ended.</summary>
    public async Task<T> RunAsync<T>(string key, Func<Task<T>> work)
    {
        AsyncGate? gate;
        Task entered;
        lock (_lock)
        {
            if (!_gates.TryGetValue(key, out gate))
            {
                gate = _gates[key] = new AsyncGate(1);
            }
            entered = gate.EnterAsync();
        }
        await entered;
        try
        {
            return await work();
        }
        finally
        {
            lock (_lock)
            {
                gate.Leave();
                if (gate.IsIdle)
                {
                    _gates.Remove(key);
                }
            }
        }
    }
}

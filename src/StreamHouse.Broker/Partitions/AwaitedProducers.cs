namespace StreamHouse.Broker.Partitions;

/// <summary>The producers whose batches a split waits for, each for a limited time. Guarded by the partition's lock.</summary>
internal sealed class AwaitedProducers(TimeProvider clock)
{
    private const int ProducersMax = 10_000;

    private readonly Dictionary<long, (long Since, TimeSpan Wait)> _waits = [];

    /// <summary>Begins the wait for a producer anew.</summary>
    public void Add(long producerId, TimeSpan wait)
    {
        if (_waits.Count >= ProducersMax)
        {
            DropOver();
        }
        if (_waits.Count < ProducersMax)
        {
            _waits[producerId] = (clock.GetTimestamp(), wait);
        }
    }

    public void Remove(long producerId) => _waits.Remove(producerId);

    public bool Contains(long producerId) =>
        _waits.TryGetValue(producerId, out (long Since, TimeSpan Wait) known) && clock.GetElapsedTime(known.Since) < known.Wait;

    public bool ContainsAny()
    {
        DropOver();
        return _waits.Count > 0;
    }

    private void DropOver()
    {
        foreach (long producerId in _waits.Keys)
        {
            if (!Contains(producerId))
            {
                _waits.Remove(producerId);
            }
        }
    }
}

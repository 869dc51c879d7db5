using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Producers;

/// <summary>Assigns producer ids from blocks that it reserves in the metadata store. Ids left over when the process stops are never used.</summary>
internal sealed class ProducerIds(IProducerIdStore store)
{
    /// <summary>The producer of all markers in a mirror. It never has a transaction.</summary>
    public const long OfCopiedMarkers = long.MaxValue;

    private const int BlockSize = 1000;

    private readonly AsyncGate _oneAtATime = new(1);
    private long _next;
    private long _end;
    private long _floor;

    /// <summary>Drops the reserved ids below a number.</summary>
    public void SkipBelow(long floor) => Volatile.Write(ref _floor, floor);

    /// <summary>Returns an id that was never assigned before.</summary>
    public async Task<long> NextAsync(CancellationToken ct)
    {
        await _oneAtATime.EnterAsync();
        try
        {
            if (_next == _end || _next < Volatile.Read(ref _floor))
            {
                _next = await store.AllocateProducerIdsAsync(BlockSize, ct);
                _end = _next + BlockSize;
            }
            return _next++;
        }
        finally
        {
            _oneAtATime.Leave();
        }
    }
}

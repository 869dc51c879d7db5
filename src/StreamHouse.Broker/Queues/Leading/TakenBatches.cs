using System.Buffers;
using System.Runtime.InteropServices;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Collects one partition's part of a response in a pooled array, which the result then owns.</summary>
internal sealed class TakenBatches
{
    // Kafka sends all batches between two that it gives out. Here only short runs of them stay.
    private const int BetweenBytesMax = 1024;

    private readonly List<TakenRange> _ranges = new(1);
    private byte[] _bytes = [];
    private int _length;
    private int _between;

    public bool IsEmpty => _length == 0;

    /// <summary>The bytes that the next batch brings along.</summary>
    public int Between => _between <= BetweenBytesMax ? _between : 0;

    /// <summary>Notes a batch of which nothing was taken.</summary>
    public void Pass(ReadOnlySpan<byte> batch)
    {
        if (_length > 0 && _between <= BetweenBytesMax)
        {
            if (_between + batch.Length <= BetweenBytesMax)
            {
                batch.CopyTo(Room(batch.Length));
            }
            _between += batch.Length;
        }
    }

    /// <summary>Adds a batch, or only the taken records of <paramref name="thinned"/> if they are smaller. Returns the added bytes.</summary>
    public int Add(ReadOnlySpan<byte> batch, List<TakenRange> taken, DecodedBatch? thinned)
    {
        ReadOnlySpan<TakenRange> ranges = CollectionsMarshal.AsSpan(taken);
        int size = Math.Min(batch.Length, thinned?.SizeOf(ranges) ?? int.MaxValue);
        if (size < batch.Length)
        {
            thinned!.Thin(ranges, Room(size));
        }
        else
        {
            batch.CopyTo(Room(size));
        }
        foreach (TakenRange range in ranges)
        {
            if (_ranges is [.., var last] && last.Last + 1 == range.First && last.Deliveries == range.Deliveries)
            {
                _ranges[^1] = last with { Last = range.Last };
            }
            else
            {
                _ranges.Add(range);
            }
        }
        size += Between;
        (_length, _between) = (_length + size, 0);
        return size;
    }

    /// <summary>Returns null if nothing was taken.</summary>
    public TakenRecords? ToResult(TopicPartition partition, TimeSpan lockTime) =>
        _length == 0 ? null : new(partition) { Batches = _bytes.AsMemory(0, _length), Rented = _bytes, Ranges = _ranges, Lock = lockTime };

    private Span<byte> Room(int size)
    {
        int used = _length + Between;
        if (used + size > _bytes.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(used + size, 2 * used));
            _bytes.AsSpan(0, used).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }
        return _bytes.AsSpan(used, size);
    }
}

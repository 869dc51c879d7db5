using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Merging;

/// <summary>Keeps copies of the newest small objects, so that merging them needs no GET. Bounded and thread-safe.</summary>
internal sealed class RecentUploads(BufferPool pool, int bytesMax, TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, BufferSlice> _copies = new(StringComparer.Ordinal);
    private readonly Queue<(string Key, long At)> _oldestFirst = new();
    private long _bytes;

    /// <summary>Copies an object, unless it is so large that only a few would fit.</summary>
    /// <returns>The memory that the copy takes, in bytes.</returns>
    public int Add(SegmentObject stored)
    {
        if (stored.Bytes > bytesMax / 32)
        {
            return 0;
        }
        SharedBuffer copy = pool.Rent((int)stored.Bytes);
        int length = 0;
        foreach (ReadOnlyMemory<byte> piece in stored.Content)
        {
            piece.Span.CopyTo(copy.Span[length..]);
            length += piece.Length;
        }
        lock (_lock)
        {
            _copies.Add(stored.Key, new BufferSlice(copy, 0, length));
            _oldestFirst.Enqueue((stored.Key, clock.GetTimestamp()));
            _bytes += copy.Capacity;
            while (_bytes > bytesMax)
            {
                DropOldest();
            }
            return copy.Capacity;
        }
    }

    /// <summary>Fills <paramref name="destination"/> from the copy of an object. Returns false if there is no such copy.</summary>
    public bool TryRead(string key, long position, Span<byte> destination)
    {
        lock (_lock)
        {
            if (!_copies.TryGetValue(key, out BufferSlice copy) || position > copy.Length - destination.Length)
            {
                return false;
            }
            copy.Span.Slice((int)position, destination.Length).CopyTo(destination);
            return true;
        }
    }

    /// <summary>Frees the copies that have at least this age.</summary>
    public void Drop(TimeSpan age)
    {
        lock (_lock)
        {
            while (_oldestFirst.TryPeek(out (string Key, long At) oldest) && clock.GetElapsedTime(oldest.At) >= age)
            {
                DropOldest();
            }
        }
    }

    private void DropOldest()
    {
        _copies.Remove(_oldestFirst.Dequeue().Key, out BufferSlice copy);
        _bytes -= copy.Owner.Capacity;
        copy.Owner.Release();
    }
}

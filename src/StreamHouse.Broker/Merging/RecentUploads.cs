using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Merging;

/// <summary>
/// Keeps what a merge needs of the newest uploads, so that it needs no GET: the trailer and the small slices. If those slices take much memory, the
/// merge finds them in the partitions' tails instead. Bounded and thread-safe.
/// </summary>
internal sealed class RecentUploads(BufferPool pool, MergeOptions options, TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Copy> _copies = new(StringComparer.Ordinal);
    private readonly Queue<(string Key, long At)> _oldestFirst = new();
    private long _bytes;

    private int BytesMax => options.ObjectBytesMax;

    /// <summary>Copies parts of an object.</summary>
    /// <returns>The memory that the copy takes, in bytes, and whether it leaves small slices to the tails.</returns>
    public (int Bytes, bool NeedsTails) Add(SegmentObject stored)
    {
        Extent[] small = [.. stored.Slices.Where(s => s.Length < options.FinalSliceBytes).Select(s => new Extent(s.Position, s.Length))];
        Extent trailer = new(stored.Bytes - stored.Content[^1].Length, stored.Content[^1].Length);
        if (small.Length == 0 || trailer.Length > BytesMax / 8)
        {
            return default;
        }
        bool needsTails = small.Sum(extent => extent.Length) > BytesMax / 32;
        Copy copy = CopyOf(stored, needsTails ? [trailer] : Join([.. small, trailer]));
        lock (_lock)
        {
            _copies.Add(stored.Key, copy);
            _oldestFirst.Enqueue((stored.Key, clock.GetTimestamp()));
            _bytes += copy.Buffer.Capacity;
            while (_bytes > BytesMax)
            {
                DropOldest();
            }
            return (copy.Buffer.Capacity, needsTails);
        }
    }

    /// <summary>Whether this process has uploaded the object, and still has its trailer.</summary>
    public bool Has(string key)
    {
        lock (_lock)
        {
            return _copies.ContainsKey(key);
        }
    }

    /// <summary>Fills <paramref name="destination"/> from the copy of an object. Returns false if no copy has these bytes.</summary>
    public bool TryRead(string key, long position, Span<byte> destination)
    {
        lock (_lock)
        {
            long at = 0;
            foreach (Extent extent in _copies.TryGetValue(key, out Copy copy) ? copy.Extents : [])
            {
                if (position >= extent.Position && position + destination.Length <= extent.End)
                {
                    copy.Buffer.Span.Slice((int)(at + position - extent.Position), destination.Length).CopyTo(destination);
                    return true;
                }
                at += extent.Length;
            }
            return false;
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

    private static List<Extent> Join(Extent[] ascending)
    {
        List<Extent> joined = [];
        foreach (Extent extent in ascending)
        {
            if (joined is [.., var last] && last.End == extent.Position)
            {
                joined[^1] = last with { Length = last.Length + extent.Length };
            }
            else
            {
                joined.Add(extent);
            }
        }
        return joined;
    }

    // No piece of an object crosses the bounds of a slice.
    private Copy CopyOf(SegmentObject stored, List<Extent> extents)
    {
        SharedBuffer buffer = pool.Rent((int)extents.Sum(extent => extent.Length));
        (long position, int length, int next) = (0, 0, 0);
        foreach (ReadOnlyMemory<byte> piece in stored.Content)
        {
            next += position == extents[next].End ? 1 : 0;
            if (position >= extents[next].Position)
            {
                piece.Span.CopyTo(buffer.Span[length..]);
                length += piece.Length;
            }
            position += piece.Length;
        }
        return new Copy(buffer, extents);
    }

    private void DropOldest()
    {
        _copies.Remove(_oldestFirst.Dequeue().Key, out Copy copy);
        _bytes -= copy.Buffer.Capacity;
        copy.Buffer.Release();
    }

    private readonly record struct Extent(long Position, long Length)
    {
        public long End => Position + Length;
    }

    private readonly record struct Copy(SharedBuffer Buffer, List<Extent> Extents);
}

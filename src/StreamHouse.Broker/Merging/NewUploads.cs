using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Merging;

/// <summary>Counts the objects that were uploaded since the last merge, and wakes the <see cref="Merger"/>. Safe for concurrent use.</summary>
internal sealed class NewUploads(MergeOptions options, RecentUploads recent, TimeProvider clock)
{
    private int _objects;
    private long _copyBytes;

    /// <summary>Set when a merge should not wait for its interval.</summary>
    public AsyncSignal Due { get; } = new(clock);

    /// <summary>Notes an uploaded object of object topics.</summary>
    /// <param name="stored">The object, or null if an API server has stored it.</param>
    public void Add(SegmentObject? stored)
    {
        long copied = Interlocked.Add(ref _copyBytes, stored is null ? 0 : recent.Add(stored));
        int objects = Interlocked.Increment(ref _objects);

        // Merge before new copies displace those that the merge needs.
        if (objects >= options.ObjectsMax || (objects >= options.ObjectsMin && copied >= options.ObjectBytesMax / 4 * 3))
        {
            Due.Set();
        }
    }

    /// <summary>Starts the count again, if there are enough objects for a merge.</summary>
    public bool TryTake()
    {
        if (Volatile.Read(ref _objects) < Math.Min(options.ObjectsMin, options.ObjectsMax))
        {
            return false;
        }
        Interlocked.Exchange(ref _objects, 0);
        Interlocked.Exchange(ref _copyBytes, 0);
        return true;
    }
}

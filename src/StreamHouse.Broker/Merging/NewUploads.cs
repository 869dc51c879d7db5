using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Merging;

/// <summary>Counts the objects that were uploaded since the last merge, and wakes the <see cref="Merger"/>. Safe for concurrent use.</summary>
/// <param name="tailBytes">The bytes of uploads that the tails keep for a merge. 0 if reading the store is as cheap.</param>
internal sealed class NewUploads(MergeOptions options, RecentUploads recent, long tailBytes, TimeProvider clock)
{
    private int _objects;
    private long _copyBytes;
    private long _bytesInTails;

    /// <summary>Set when a merge should not wait for its interval.</summary>
    public AsyncSignal Due { get; } = new(clock);

    // The other half is for the uploads during the merge.
    private bool AreTailsHalfFull => Interlocked.Read(ref _bytesInTails) > tailBytes / 2;

    /// <summary>Notes an uploaded object of object topics.</summary>
    /// <param name="stored">The object, or null if an API server has stored it.</param>
    public void Add(SegmentObject? stored)
    {
        (int copyBytes, bool needsTails) = stored is null ? default : recent.Add(stored);
        long copied = Interlocked.Add(ref _copyBytes, needsTails ? 0 : copyBytes);
        int objects = Interlocked.Increment(ref _objects);

        // Every later upload displaces such slices too. Very large ones do not count, because a merge of two gains too little.
        if (stored?.Bytes <= tailBytes / 4 && (needsTails || Interlocked.Read(ref _bytesInTails) > 0))
        {
            Interlocked.Add(ref _bytesInTails, stored.Bytes);
        }

        // Merge before new uploads displace those that the merge needs.
        if (objects >= options.ObjectsMax || AreTailsHalfFull || (objects >= options.ObjectsMin && copied >= options.ObjectBytesMax / 4 * 3))
        {
            Due.Set();
        }
    }

    /// <summary>Starts the count again, if there are enough objects for a merge.</summary>
    /// <returns>Their number, or 0 if they are too few.</returns>
    public int Take()
    {
        if (Volatile.Read(ref _objects) < Math.Min(options.ObjectsMin, options.ObjectsMax) && !AreTailsHalfFull)
        {
            return 0;
        }
        Interlocked.Exchange(ref _copyBytes, 0);
        Interlocked.Exchange(ref _bytesInTails, 0);
        return Interlocked.Exchange(ref _objects, 0);
    }
}

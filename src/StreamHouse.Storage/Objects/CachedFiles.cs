using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Decides which new objects stay in the page cache. Each gets the pages of the oldest, because a virtual machine needs five times as long to touch
/// pages that it has not used lately. Blocking; thread-safe.
/// </summary>
internal sealed class CachedFiles(long bytesMax, TimeProvider clock)
{
    private const long Never = long.MinValue;

    // Caching costs each upload a copy. That is wasted while all consumers keep up, or cannot take pinned pages.
    private static readonly TimeSpan DemandLasts = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Queue<(string Path, long Bytes)> _files = [];
    private long _bytes;
    private long _demandedAt = Never;

    /// <summary>An eighth of the memory of the machine or the container, but at most 1 GiB.</summary>
    public static long UsualBytesMax => Math.Min(1L << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>Notes that a consumer has asked for pinned pages.</summary>
    public void NoteDemand() => Volatile.Write(ref _demandedAt, clock.GetTimestamp());

    /// <summary>Makes room for a file that is about to be written. Returns false if it is too large, or if there was no demand lately.</summary>
    public bool TryAdd(string path, long bytes)
    {
        long demandedAt = Volatile.Read(ref _demandedAt);
        if (bytes > bytesMax || demandedAt == Never || clock.GetElapsedTime(demandedAt) > DemandLasts)
        {
            return false;
        }
        List<string> oldest = [];
        lock (_lock)
        {
            for (_bytes += bytes; _bytes > bytesMax; _bytes -= _files.Dequeue().Bytes)
            {
                oldest.Add(_files.Peek().Path);
            }
            _files.Enqueue((path, bytes));
        }
        oldest.ForEach(PageCache.Evict);
        return true;
    }
}

using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Limits the page cache that new objects take. Each new one gets the pages of the oldest, because a virtual machine needs five times as long to touch
/// pages that it has not used lately. Blocking; thread-safe.
/// </summary>
internal sealed class CachedFiles(long bytesMax)
{
    private readonly Lock _lock = new();
    private readonly Queue<(string Path, long Bytes)> _files = [];
    private long _bytes;

    /// <summary>An eighth of the memory of the machine or the container, but at most 1 GiB.</summary>
    public static long UsualBytesMax => Math.Min(1L << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>Makes room for a file that is about to be written. Returns false if it is too large.</summary>
    public bool TryAdd(string path, long bytes)
    {
        if (bytes > bytesMax)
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

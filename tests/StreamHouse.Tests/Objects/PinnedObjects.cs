using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;

namespace StreamHouse.Tests.Objects;

/// <summary>Gives objects in memory a file each, and pins those in the real page cache.</summary>
internal sealed class PinnedObjects : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-pinned-").FullName;
    private readonly ConcurrentDictionary<string, Lazy<string>> _paths = [];
    private readonly PageCache _cache;
    private int _open;
    private int _pins;
    private long _sentBytes;

    public PinnedObjects()
    {
        _cache = PageCache.TryCreate(_folder)!;
        Assert.SkipWhen(_cache is null, "This system cannot pin files.");
    }

    /// <summary>Decides by its position whether a range counts as cached.</summary>
    public Func<long, bool> IsCached { get; set; } = _ => true;

    /// <summary>The ranges that are not disposed yet.</summary>
    public int Open => Volatile.Read(ref _open);

    /// <summary>The ranges so far.</summary>
    public int Pins => Volatile.Read(ref _pins);

    /// <summary>The size of the ranges that a socket has begun to take.</summary>
    public long SentBytes => Volatile.Read(ref _sentBytes);

    /// <summary>Whether a range of any file is in the page cache.</summary>
    public static bool AreCached(string path, long position, int length)
    {
        using PinnedRange? range = PageCache.TryCreate(Path.GetDirectoryName(path)!)!.TryPin(path, position, length);
        return range is not null;
    }

    public string PathOf(string key, byte[] content) => _paths.GetOrAdd(key, _ => new(() =>
    {
        string path = Path.Join(_folder, Guid.NewGuid().ToString("N"));
        File.WriteAllBytes(path, content);

        // Otherwise a change within the same tick of the clock could keep the time.
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddDays(1));
        return path;
    })).Value;

    public PinnedRange? TryPin(string key, byte[] content, long position, int length)
    {
        if (!IsCached(position) || _cache.TryPin(PathOf(key, content), position, length) is not { } range)
        {
            return null;
        }
        Interlocked.Increment(ref _open);
        Interlocked.Increment(ref _pins);
        return new Counted(this, range, length);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private sealed class Counted(PinnedObjects owner, PinnedRange range, int length) : PinnedRange
    {
        private int _unsent = length;

        public override bool HasChanged => range.HasChanged;

        public override bool IsScarce => range.IsScarce;

        public override bool TryRead(int position, Span<byte> destination) => range.TryRead(position, destination);

        public override (SafeHandle Pipe, int Bytes) FindPipe(int position)
        {
            Interlocked.Add(ref owner._sentBytes, Interlocked.Exchange(ref _unsent, 0));
            return range.FindPipe(position);
        }

        public override void Dispose()
        {
            range.Dispose();
            Interlocked.Decrement(ref owner._open);
        }
    }
}

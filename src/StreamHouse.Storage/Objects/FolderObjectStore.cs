using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Stores objects as files in a folder. Writes a new object to a temporary file, syncs it, renames it without overwriting, and syncs the folder and
/// the parents of new folders. Blocking calls run on dedicated threads.
/// </summary>
public sealed class FolderObjectStore : IObjectStore, IDisposable
{
    private readonly string _root;
    private readonly FolderWriter _writer;
    private readonly FolderReader _reader;
    private readonly CachedFiles _cached = new(CachedFiles.UsualBytesMax, TimeProvider.System);
    private readonly OpenFiles _open = new(TimeProvider.System);
    private readonly FolderThreads _reads;
    private readonly FolderThreads _writes;
    private readonly FolderThreads _deletes;
    private readonly FolderThreads _others;

    /// <summary>Creates the folder if it does not exist, and removes temporary files of killed processes.</summary>
    /// <exception cref="ObjectStoreException">The folder cannot be created or used. The message says why.</exception>
    public FolderObjectStore(FolderStoreOptions options, Platform platform = Platform.Native)
        : this(options, platform, prepare: true)
    {
    }

    private FolderObjectStore(FolderStoreOptions options, Platform platform, bool prepare)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is [string problem, ..])
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _root = Path.GetFullPath(options.Path);
        _writer = new FolderWriter(platform.Files(), _root, AlignedMemory.RoundDown(options.WriteChunkBytes), Turns);
        if (prepare)
        {
            FolderErrors.Wrap("prepare", _root, _writer.Prepare);
        }
        PageCache? pages = platform == Platform.Portable ? null : PageCache.TryCreate(_root);
        _reader = new FolderReader(platform.Files(), _root, Turns, _open, TimeProvider.System) { Pages = pages };
        _reads = new FolderThreads("objects-read", options.ReadThreads, options.QueuedCallsMax);
        _writes = new FolderThreads("objects-write", options.WriteThreads, options.QueuedCallsMax);
        _deletes = new FolderThreads("objects-delete", 1, options.QueuedCallsMax);
        _others = new FolderThreads("objects-other", 1, options.QueuedCallsMax);
    }

    /// <inheritdoc/>
    public string Location => _root;

    /// <inheritdoc/>
    public bool IsLocal => true;

    /// <inheritdoc/>
    public StoreRoom? Room
    {
        get
        {
            try
            {
                return new StoreRoom(new DriveInfo(_root).AvailableFreeSpace);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
            {
                // The next write reports a lost folder. Windows has no drive for a network path.
                return null;
            }
        }
    }

    /// <summary>Give this to a node log on the same disk.</summary>
    public DiskTurns Turns { get; } = new(TimeProvider.System);

    /// <summary>Whether new objects may stay in the page cache, while consumers ask for pinned pages (ADR 11).</summary>
    public bool CachesWrites { get; init; }

    /// <summary>Frees some space on a full disk, for an object with moved slices. Returns false if it cannot.</summary>
    internal Func<bool>? TryMakeRoom { get; set; }

    /// <summary>Opens a folder that a running server may own, or that does not exist. The caller must only read and list.</summary>
    public static FolderObjectStore OpenForReading(FolderStoreOptions options) => new(options, Platform.Native, prepare: false);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        PutAsync(key, content, progress: null, ct);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, progress, MayCache(key, content) ? _cached : null, ct);

    /// <inheritdoc/>
    public Task PutColdAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, progress, cached: null, ct);

    /// <inheritdoc/>
    public PinnedRange? TryPin(string key, long position, int length)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
        _cached.NoteDemand();
        return _reader.TryPin(key, position, length);
    }

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        return _reads.RunAsync(() => FolderErrors.Wrap("read", key, () => _reader.Read(key, position, destination.Span)), ct);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 1000);
        return _others.RunAsync(() => FolderErrors.Wrap("list", prefix, () => FolderListing.List(_root, prefix, after, limit, ct)), ct);
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        return _deletes.RunAsync(
            () => FolderErrors.Wrap("delete", key, () =>
            {
                using DoomedFile? file = _reader.Pages is not null && Turns.IsPacing ? DoomedFile.TryOpen(Path.Join(_root, key)) : null;
                _writer.Delete(key);
                _open.CloseAll();
                file?.Shrink(Turns, ct);
                return true;
            }),
            ct);
    }

    /// <inheritdoc/>
    public void ReportDamage(string key) => _open.CloseAll();

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => _others.RunAsync(
        () => FolderErrors.Wrap("check", _root, () =>
        {
            _writer.Check();
            return true;
        }),
        ct);

    /// <summary>Waits for queued calls and stops the threads.</summary>
    public void Dispose()
    {
        _writes.Dispose();
        _reads.Dispose();
        _deletes.Dispose();
        _others.Dispose();
        _open.Dispose();
    }

    private bool MayCache(string key, IReadOnlyList<ReadOnlyMemory<byte>> content) =>
        CachesWrites && _reader.Pages is not null && !SegmentKeys.IsMerged(key) && content is not ISlicedContent { HasPinnableSlice: false };

    private Task<bool> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CachedFiles? cached, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentNullException.ThrowIfNull(content);
        return _writes.RunAsync(Put, ct);

        bool Put()
        {
            while (true)
            {
                try
                {
                    FolderErrors.Wrap("store", key, () => _writer.Put(key, content, progress, cached, ct));
                    return true;
                }
                catch (ObjectStoreFullException) when (SegmentKeys.IsMoved(key) && TryMakeRoom?.Invoke() == true)
                {
                    // Try again with the freed space.
                }
            }
        }
    }
}

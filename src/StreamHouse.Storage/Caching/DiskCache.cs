using System.Buffers;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Caching;

/// <summary>
/// Keeps blocks of segments on a local disk, across restarts. A fault of the disk never fails a read. A block is the exact range of a read, because
/// <see cref="SegmentCache"/> always reads the same ranges. Thread-safe.
/// </summary>
public sealed class DiskCache : IAsyncDisposable
{
    /// <summary>A read that takes longer goes to the object store.</summary>
    internal static readonly TimeSpan ReadMax = TimeSpan.FromSeconds(2);

    // Each read blocks a thread, and a disk that hangs must not take them all.
    private const int ReadsMax = 32;
    private const int ObjectsPerQuery = 1000;

    private readonly IBlockFiles _files;
    private readonly BlockIndex _index;
    private readonly BlockWriter _writer;
    private readonly DiskPause _reading;
    private readonly DiskCacheMetrics _metrics;
    private readonly TimeProvider _clock;
    private int _reads;

    /// <summary>Opens the folder in the background. Until then, reads go to the object store.</summary>
    public DiskCache(DiskCacheOptions options, Platform platform, Meter meter, TimeProvider clock, ILogger logger)
        : this(new BlockFolder((options ?? throw new ArgumentNullException(nameof(options))).Folder, platform), options, meter, clock, logger)
    {
    }

    internal DiskCache(IBlockFiles files, DiskCacheOptions options, Meter meter, TimeProvider clock, ILogger logger)
    {
        (_files, _clock) = (files, clock);
        BlockIndex index = _index = new BlockIndex(options);
        DiskPause reading = _reading = new DiskPause("read from", options.Folder, clock, logger);
        DiskPause writing = new("write to", options.Folder, clock, logger);
        _metrics = new DiskCacheMetrics(meter, () => index.Bytes, options.BytesMax, () => reading.IsOn || writing.IsOn);
        _writer = new BlockWriter(files, index, options, writing, _metrics, clock);
    }

    /// <summary>Returns a store that reads segments through this cache.</summary>
    public IObjectStore Wrap(IObjectStore store) => new CachedObjectStore(store, this);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _writer.DisposeAsync();

    /// <summary>Deletes the blocks of the objects that the collector has deleted.</summary>
    /// <param name="filterKnown">Returns those of the given objects that still exist.</param>
    /// <param name="ct">Cancels the search.</param>
    internal async Task DropDeletedAsync(Func<IReadOnlyCollection<Guid>, CancellationToken, Task<IReadOnlySet<Guid>>> filterKnown, CancellationToken ct)
    {
        HashSet<Guid> deleted = _index.ListSegments();
        foreach (Guid[] some in deleted.ToArray().Chunk(ObjectsPerQuery))
        {
            deleted.ExceptWith(await filterKnown(some, ct));
        }
        _index.Reject(deleted);
        _writer.Sweep();
    }

    /// <summary>Completes when the folder is open, and the blocks of earlier reads are written.</summary>
    internal Task FlushAsync() => _writer.FlushAsync();

    internal bool Contains(BlockId block) => !_reading.IsOn && _index.Contains(block);

    internal void Drop(Guid segment)
    {
        _index.Reject(segment);
        _writer.Drop(segment);
    }

    internal async Task<int> ReadAsync(IObjectStore store, string key, BlockId block, Memory<byte> destination, CancellationToken ct)
    {
        if (await TryReadAsync(key, block, ct) is { } file)
        {
            file.AsSpan(0, block.Length).CopyTo(destination.Span);
            ArrayPool<byte>.Shared.Return(file);
            _metrics.Hits.Add(1);
            return block.Length;
        }
        int read = await store.ReadAsync(key, block.Position, destination, ct);
        _metrics.Misses.Add(1);

        // A short object is damaged, and an operator may replace it.
        if (read == block.Length)
        {
            _writer.Add(block, key, destination.Span);
        }
        return read;
    }

    // The disk fills a buffer of its own, because a read that is abandoned here may still complete.
    private async ValueTask<byte[]?> TryReadAsync(string key, BlockId block, CancellationToken ct)
    {
        if (_reading.IsOn || Volatile.Read(ref _reads) >= ReadsMax || _index.Use(block, _clock.GetUtcNow(), out bool mustTouch) is not { } cached)
        {
            return null;
        }
        Interlocked.Increment(ref _reads);
        try
        {
            return await Task.Run(() => ReadFile(key, cached, mustTouch), CancellationToken.None).WaitAsync(ReadMax, _clock, ct);
        }
        catch (TimeoutException)
        {
            _reading.Begin($"A read has not ended within {ReadMax.TotalSeconds} s.");
            return null;
        }
    }

    private byte[]? ReadFile(string key, CachedBlock cached, bool mustTouch)
    {
        BlockId block = cached.Id;
        byte[] file = ArrayPool<byte>.Shared.Rent(block.Length);
        bool isIntact = false;
        try
        {
            Span<byte> header = stackalloc byte[BlockHeader.Bytes], content = file.AsSpan(0, block.Length);
            isIntact = _files.TryRead(block, header, content) && BlockHeader.Verify(header, key, block.Position, content);
            if (isIntact && mustTouch)
            {
                _files.Touch(block, _clock.GetUtcNow());
            }
        }
        catch (Exception e) when (DiskPause.IsDiskFault(e))
        {
            // A missing or unreadable block counts as damaged. Without its new time, a readable one only leaves earlier after a restart.
        }
        finally
        {
            Interlocked.Decrement(ref _reads);
        }
        if (isIntact)
        {
            return file;
        }
        ArrayPool<byte>.Shared.Return(file);
        if (_index.Reject(cached))
        {
            _metrics.Damaged.Add(1);
            _writer.Sweep();
        }
        return null;
    }
}

using System.Buffers;
using System.Collections.Concurrent;
using System.Numerics;

namespace StreamHouse.Storage.Caching;

/// <summary>The only thread that creates and deletes the files of a cache. Readers never wait for it. Thread-safe.</summary>
internal sealed class BlockWriter : IAsyncDisposable
{
    /// <summary>The memory of the blocks that wait for the disk. Further blocks are not cached.</summary>
    public const int QueuedBytesMax = 32 << 20;

    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(2);

    private readonly BlockingCollection<Work> _queue = [];
    private readonly IBlockFiles _files;
    private readonly BlockIndex _index;
    private readonly DiskCacheOptions _options;
    private readonly DiskPause _pause;
    private readonly DiskCacheMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly Task _running;
    private long _queuedBytes;
    private int _isSweepQueued;
    private bool _isOpen;

    public BlockWriter(IBlockFiles files, BlockIndex index, DiskCacheOptions options, DiskPause pause, DiskCacheMetrics metrics, TimeProvider clock)
    {
        (_files, _index, _options, _pause, _metrics, _clock) = (files, index, options, pause, metrics, clock);
        Sweep();
        _timer = clock.CreateTimer(static writer => ((BlockWriter)writer!).Sweep(), this, DiskPause.Duration, DiskPause.Duration);
        _running = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Copies a block, and writes it later.</summary>
    public void Add(BlockId block, string key, ReadOnlySpan<byte> content)
    {
        if (Interlocked.Add(ref _queuedBytes, MemoryOf(block)) > QueuedBytesMax || _pause.IsOn || block.DiskBytes > _options.BytesMax)
        {
            Interlocked.Add(ref _queuedBytes, -MemoryOf(block));
            _metrics.Skipped.Add(1);
            return;
        }
        byte[] copy = ArrayPool<byte>.Shared.Rent(content.Length);
        content.CopyTo(copy);
        Enqueue(new Work(block, key, copy, null));
    }

    /// <summary>Deletes the bad and the idle blocks soon.</summary>
    public void Sweep()
    {
        if (Interlocked.Exchange(ref _isSweepQueued, 1) == 0)
        {
            Enqueue(default);
        }
    }

    /// <summary>Deletes the blocks of an object, after those that wait for the disk are written.</summary>
    public void Drop(Guid segment) => Enqueue(new Work(null, "", null, null) { Dropped = segment });

    /// <summary>Completes when the earlier work is done.</summary>
    public Task FlushAsync()
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return Enqueue(new Work(null, "", null, done)) ? done.Task : _running;
    }

    /// <summary>Writes the waiting blocks, but does not wait for a disk that hangs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _queue.CompleteAdding();
        await _running.WaitAsync(StopMax, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_running.IsCompleted)
        {
            _queue.Dispose();
        }
    }

    // The pool rounds up. The minimum also limits the number of tiny blocks.
    private static long MemoryOf(BlockId block) => Math.Max(4096, BitOperations.RoundUpToPowerOf2((uint)block.Length));

    private bool Enqueue(Work work)
    {
        try
        {
            _queue.Add(work);
            return true;
        }
        catch (InvalidOperationException)
        {
            // The cache has stopped.
            return false;
        }
    }

    private void Run()
    {
        foreach (Work work in _queue.GetConsumingEnumerable())
        {
            Volatile.Write(ref _isSweepQueued, 0);
            bool isDone = TryDo(work);
            if (work is { Block: { } block, Content: { } copy })
            {
                ArrayPool<byte>.Shared.Return(copy);
                Interlocked.Add(ref _queuedBytes, -MemoryOf(block));
                _metrics.Skipped.Add(isDone ? 0 : 1);
            }
            work.Done?.SetResult();
        }
        _files.Dispose();
    }

    private bool TryDo(Work work)
    {
        try
        {
            if (!_isOpen && !_pause.IsOn)
            {
                Open();
            }

            if (work.Dropped is { } segment)
            {
                _index.Reject(segment);
            }

            // Deleting goes on during a pause. Otherwise a full disk would keep deleted records.
            bool writes = _isOpen && !_pause.IsOn && work.Block is { } wanted && !_index.Contains(wanted);
            while (_index.TakeUnwanted(_clock.GetUtcNow(), writes ? work.Block : null) is { } unwanted)
            {
                Delete(unwanted);
            }
            if (writes)
            {
                Write(work.Block!.Value, work.Key, work.Content.AsSpan(0, work.Block.Value.Length));
            }
            return writes || (work.Block is { } known && _index.Contains(known));
        }
        catch (Exception e)
        {
            // The thread must survive any fault, because only it deletes idle blocks.
            _pause.Begin(e.Message);
            return false;
        }
    }

    // Keeps only the newest blocks in memory, because the former process may have had a higher limit.
    private void Open()
    {
        DateTimeOffset now = _clock.GetUtcNow();
        PriorityQueue<BlockId, DateTimeOffset> found = new();
        foreach ((BlockId block, DateTimeOffset readAt) in _files.Open())
        {
            found.Enqueue(block, readAt < now ? readAt : now);
            if (found.Count > _options.BlocksMax)
            {
                _files.Delete(found.Dequeue());
            }
        }
        while (found.TryDequeue(out BlockId block, out DateTimeOffset readAt))
        {
            _index.Add(block, readAt);
        }
        _isOpen = true;
    }

    private void Delete(BlockId block)
    {
        try
        {
            _files.Delete(block);
        }
        catch
        {
            _index.Postpone(block);
            throw;
        }
    }

    private void Write(BlockId block, string key, ReadOnlySpan<byte> content)
    {
        DateTimeOffset now = _clock.GetUtcNow();
        Span<byte> header = stackalloc byte[BlockHeader.Bytes];
        BlockHeader.Write(header, key, block.Position, content);
        try
        {
            _files.Write(block, header, content, now);
        }
        catch (IOException)
        {
            _files.Delete(block);
            throw;
        }
        _index.Add(block, now);
    }

    /// <summary>A block to write, or only a request to delete the unwanted ones.</summary>
    private readonly record struct Work(BlockId? Block, string Key, byte[]? Content, TaskCompletionSource? Done)
    {
        public Guid? Dropped { get; init; }
    }
}

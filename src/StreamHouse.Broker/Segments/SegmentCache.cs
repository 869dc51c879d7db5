using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Caches aligned blocks of objects in bounded memory. It reads each block once, however many callers request it, and evicts the least recently
/// used first. An evicted block lives until its last reader releases it. Thread-safe.
/// </summary>
public sealed class SegmentCache : IDisposable
{
    // Reading a block from a bucket again costs more than memory for some seconds.
    private const int IdleRounds = 3;
    private const int NarrowBlockBytes = 64 * 1024;
    private const int SparesMax = 3;

    private readonly Lock _lock = new();
    private readonly IObjectStore _store;
    private readonly BufferPool _pool;
    private readonly BrokerMetrics _metrics;
    private readonly SegmentCacheOptions _options;
    private readonly int _loadsMax;
    private readonly int _readAheadMax;
    private readonly Dictionary<(Guid Object, bool IsNarrow, long Start), SegmentBlock> _blocks = [];
    private readonly Queue<SegmentBlock> _waiting = new();
    private readonly SegmentBlockList _recency = new();
    private readonly SpentBlocks _spent;
    private readonly CancellationTokenSource _stopping = new();
    private long _bytes;
    private long _loadsBegun;
    private int _round;
    private int _loads;
    private int _readAheads;
    private bool _disposed;

    /// <param name="store">The store with the objects.</param>
    /// <param name="pool">Supplies memory for the blocks.</param>
    /// <param name="metrics">Counts hits, misses and bytes.</param>
    /// <param name="options">The limits. The constructor validates them.</param>
    public SegmentCache(IObjectStore store, BufferPool pool, BrokerMetrics metrics, SegmentCacheOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is [string problem, ..])
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _store = store;
        _pool = pool;
        _metrics = metrics;
        _options = options;
        long capacity = options.BytesMax / options.BlockBytes;
        _loadsMax = (int)Math.Min(options.LoadsInFlightMax, capacity / 2);
        _readAheadMax = (int)Math.Min(options.ReadAheadBlocks, capacity / 4);
        _spent = new SpentBlocks((int)capacity, IdleRounds);
    }

    /// <summary>Memory held by cached and loading blocks, in bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                return _bytes;
            }
        }
    }

    /// <summary>Limit for <see cref="Bytes"/>.</summary>
    public long BytesMax => _options.BytesMax;

    internal int BlockBytes => _options.BlockBytes;

    /// <summary>See <see cref="IObjectStore.IsLocal"/>.</summary>
    internal bool IsLocal => _store.IsLocal;

    /// <summary>Most blocks that a reader reads ahead.</summary>
    internal int ReadAheadMax => _readAheadMax;

    /// <summary>Returns the object of a slice. A bucket is never read narrowly, because it charges for each request.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="isScattered">See <see cref="PartitionFetch.IsScattered"/>.</param>
    internal SegmentSource SourceOf(SegmentRow row, bool isScattered) => SegmentSource.Of(row) with
    {
        IsNarrow = isScattered && IsLocal && row.Length <= BlockBytes / 8 && row.ObjectBytes > BlockBytes && BlockBytes > NarrowBlockBytes,
    };

    internal int BlockBytesOf(in SegmentSource source) => source.IsNarrow ? NarrowBlockBytes : _options.BlockBytes;

    /// <summary>Returns the block that contains <paramref name="position"/> if it is in memory. The caller receives a reference to it.</summary>
    internal SegmentBlock? TryGet(in SegmentSource source, long position)
    {
        lock (_lock)
        {
            if (!_blocks.TryGetValue((source.Id, source.IsNarrow, StartOf(source, position)), out SegmentBlock? block) || block.Buffer is null)
            {
                return null;
            }
            Touch(block);
            block.Buffer.Retain();
            _metrics.SegmentCacheHit();
            return block;
        }
    }

    /// <summary>Like <see cref="TryGet"/>, but does not count as a use of the block.</summary>
    internal SegmentBlock? Peek(in SegmentSource source, long position)
    {
        lock (_lock)
        {
            SegmentBlock? block = _blocks.GetValueOrDefault((source.Id, source.IsNarrow, StartOf(source, position)));
            block?.Buffer?.Retain();
            return block?.Buffer is null ? null : block;
        }
    }

    /// <summary>Returns the block that contains <paramref name="position"/>, loading it if necessary. The caller receives a reference.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> if the object is missing or too short, <see cref="BrokerErrorCode.StorageFailed"/> if the store does
    /// not respond, <see cref="BrokerErrorCode.ShuttingDown"/> if the cache is closed.
    /// </exception>
    internal async ValueTask<SegmentBlock> GetAsync(SegmentSource source, long position, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        SegmentBlock? toStart = null;
        SegmentBlock block;
        Task loaded;
        lock (_lock)
        {
            if (_disposed)
            {
                throw Closed();
            }
            block = FindOrAdd(source, StartOf(source, position), out bool added);
            if (block.Buffer is not null)
            {
                Touch(block);
                block.Buffer.Retain();
                _metrics.SegmentCacheHit();
                return block;
            }
            ClearReadAhead(block);
            Invariant.Check(block.Failure is null, "Readers wait only for a block that still loads.", _pool.Latch);
            loaded = block.WhenLoaded();
            if (added)
            {
                toStart = Admit(block);
            }
        }
        Start(toStart);

        // Do not cancel this wait: the load is shared, and it takes a reference for every waiter.
        await loaded;
        if (block.Failure is { } failure)
        {
            throw new BrokerException(failure.Code, failure.Message, failure.InnerException);
        }
        return block;
    }

    /// <summary>
    /// Notes that a reader passed through an object up to <paramref name="position"/> and will continue towards <paramref name="end"/>.
    /// It reads ahead if the reader is sequential: the previous block is still cached, or the reader started at <paramref name="begin"/>.
    /// </summary>
    internal void ReadAhead(in SegmentSource source, long begin, long from, long position, long end, int blocks)
    {
        lock (_lock)
        {
            long before = StartOf(source, from) - BlockBytesOf(source);
            if (before >= StartOf(source, begin) && !_blocks.ContainsKey((source.Id, source.IsNarrow, before)) && !_spent.WasTaken(source.Id, before))
            {
                return;
            }
        }
        for (int i = 1; i <= blocks; i++)
        {
            long start = StartOf(source, position) + ((long)i * BlockBytesOf(source));
            if (start >= end || !TryReadAhead(source, start))
            {
                return;
            }
        }
    }

    /// <summary>Loads the block that contains <paramref name="position"/> before a reader needs it.</summary>
    /// <returns>False if there is no room for more such blocks.</returns>
    internal bool TryReadAhead(in SegmentSource source, long position)
    {
        SegmentBlock? toStart;
        lock (_lock)
        {
            if (_disposed || _loads >= _loadsMax || (_readAheads + 1L) * _options.BlockBytes > _options.BytesMax / 2)
            {
                return false;
            }
            SegmentBlock block = FindOrAdd(source, StartOf(source, position), out bool added);

            // A cached block is marked too. Otherwise the later blocks of the same reader could evict it.
            if (!block.IsReadAhead && (added || block.Buffer is not null))
            {
                (block.IsReadAhead, block.TimesSpared) = (true, 0);
                _readAheads++;
            }
            toStart = added ? Admit(block) : null;
        }
        Start(toStart);
        return true;
    }

    /// <summary>Loads the first bytes of a slice before a reader needs them. Leaves out a damaged row, which the read itself reports.</summary>
    /// <returns>False if there is no room for more such blocks.</returns>
    internal bool TryReadAhead(SegmentRow row, long bytes, bool isScattered)
    {
        if (row.Position < 0 || row.Length <= 0 || row.Length > row.ObjectBytes - row.Position)
        {
            return false;
        }
        SegmentSource source = SourceOf(row, isScattered);
        long end = row.Position + Math.Min(bytes, row.Length);
        long at = StartOf(source, row.Position);
        while (at < end && TryReadAhead(source, at))
        {
            at += BlockBytesOf(source);
        }
        return at >= end;
    }

    /// <summary>Notes that a response has taken bytes of a block. Those of a bucket are never spent, because it charges for each request.</summary>
    internal void NoteSent(SegmentBlock block, int bytes)
    {
        if (!IsLocal || block.Source.IsNarrow)
        {
            return;
        }
        lock (_lock)
        {
            if (!block.IsEvicted)
            {
                _spent.NoteSent(block, bytes);
            }
        }
    }

    /// <summary>Drops the blocks between two positions because their bytes are damaged. The next read loads them from the store again.</summary>
    internal void Drop(in SegmentSource source, long from, long to)
    {
        _store.ReportDamage(source.Key);
        for (long start = StartOf(source, from); start < to; start += BlockBytesOf(source))
        {
            lock (_lock)
            {
                if (_blocks.TryGetValue((source.Id, source.IsNarrow, start), out SegmentBlock? block) && block.Buffer is not null)
                {
                    Evict(block);
                }
            }
        }
    }

    /// <summary>Drops the blocks that were not used since the last few calls.</summary>
    public void DropIdle()
    {
        lock (_lock)
        {
            _round++;
            _spent.EndRound();
            while (_recency.Oldest is { } oldest && oldest.LastRound < _round - IdleRounds)
            {
                Evict(oldest);
            }
        }
    }

    /// <summary>Frees all memory that readers do not hold, and stops loading.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed)
            {
                return;
            }
            _disposed = true;
            while (_recency.Oldest is { } block)
            {
                Evict(block);
            }
        }
        _stopping.Cancel();
        _stopping.Dispose();
    }

    // A stopping server does not wait for the reads that have begun.
    private static BrokerException Closed(Exception? cause = null) =>
        new(BrokerErrorCode.ShuttingDown, "The server has stopped. Retry until it is back.", cause);

    private long StartOf(in SegmentSource source, long position) => position & -(long)BlockBytesOf(source);

    private SegmentBlock FindOrAdd(in SegmentSource source, long start, out bool added)
    {
        added = !_blocks.TryGetValue((source.Id, source.IsNarrow, start), out SegmentBlock? block);
        if (block is null)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(start, source.Bytes);
            block = new SegmentBlock(source, start, (int)Math.Min(BlockBytesOf(source), source.Bytes - start));
            _blocks.Add((source.Id, source.IsNarrow, start), block);
        }
        return block;
    }

    // Returns the block if its load may start now. Otherwise the block waits in the queue and holds no memory.
    private SegmentBlock? Admit(SegmentBlock block)
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "The lock guards the queue.", _pool.Latch);
        if (_loads >= _loadsMax)
        {
            _waiting.Enqueue(block);
            return null;
        }
        _loads++;
        return block;
    }

    private void Start(SegmentBlock? block)
    {
        if (block is not null)
        {
            _ = LoadAsync(block);
        }
    }

    // Never throws: the block passes a failure to its waiters.
    private async Task LoadAsync(SegmentBlock block)
    {
        SegmentBlock? next = block;
        while (next is not null)
        {
            block = next;
            EvictSpent(block);
            SharedBuffer buffer = _pool.Rent(block.Length);
            MakeRoom(buffer.Capacity);
            BrokerException? failure = null;
            try
            {
                bool isFree = _store.IsCached(block.Source.Key, block.Start, block.Length);
                int read = await BeginRead(block, buffer);
                if (!isFree && block.Source.Payer is { } topic)
                {
                    _metrics.Usage.CountGet(topic);
                }
                if (read < block.Length)
                {
                    failure = block.Source.Damaged($"It ends at byte {block.Start + read}, but should have {block.Source.Bytes} bytes.");
                }
            }
            catch (ObjectNotFoundException e)
            {
                failure = new BrokerException(BrokerErrorCode.DataDamaged, $"Object '{block.Source.Key}' is missing from the object store.", e);
            }
            catch (ObjectStoreException e)
            {
                failure = new BrokerException(BrokerErrorCode.StorageFailed, $"Object '{block.Source.Key}' cannot be read. {e.Message}", e);
            }
            catch (Exception e) when (e is OperationCanceledException || _stopping.IsCancellationRequested)
            {
                failure = Closed(e);
            }
            catch (Exception e)
            {
                // Pass adapter faults to the waiters: nothing else observes this task.
                failure = new BrokerException(BrokerErrorCode.Internal, $"Object '{block.Source.Key}' cannot be read: {e.Message}", e);
            }
            next = Finish(block, buffer, failure);
            block.SignalLoaded();
        }
    }

    private Task<int> BeginRead(SegmentBlock block, SharedBuffer buffer)
    {
        using BriefCaller brief = CurrentWork.ResumeBriefly();
        return _store.ReadAsync(block.Source.Key, block.Start, buffer.Memory[..block.Length], _stopping.Token);
    }

    private SegmentBlock? Finish(SegmentBlock block, SharedBuffer buffer, BrokerException? failure)
    {
        lock (_lock)
        {
            block.Failure = failure ?? (_disposed ? Closed() : null);
            if (block.Failure is null)
            {
                block.Buffer = buffer;
                AddNewest(block);
                for (int i = 0; i < block.Waiters; i++)
                {
                    buffer.Retain();
                }
                _metrics.SegmentCacheMissed(block.Length);
            }
            else
            {
                _blocks.Remove((block.Source.Id, block.Source.IsNarrow, block.Start));
                ClearReadAhead(block);
                _bytes -= buffer.Capacity;
                buffer.Release();
            }
            if (_waiting.TryDequeue(out SegmentBlock? next))
            {
                return next;
            }
            _loads--;
            return null;
        }
    }

    private void EvictSpent(SegmentBlock loading)
    {
        lock (_lock)
        {
            _spent.NoteLoad(loading);
            _loadsBegun++;
            if (_spent.Take() is not { } spent)
            {
                return;
            }
            Evict(spent);

            // The cache does not fill now. So blocks whose reader has left would stay, and use up the room for reading ahead.
            if (_recency.Oldest is { } oldest && (_loadsBegun - oldest.LastLoad) * BlockBytes > 2 * BytesMax)
            {
                Evict(oldest);
            }
        }
    }

    private void MakeRoom(int bytes)
    {
        lock (_lock)
        {
            _bytes += bytes;
            while (_bytes > _options.BytesMax && _recency.Oldest is { } oldest)
            {
                // Otherwise a few readers would evict each other's next blocks, and each would be loaded twice.
                if (oldest is { IsReadAhead: true, TimesSpared: < SparesMax })
                {
                    oldest.TimesSpared++;
                    _recency.Remove(oldest);
                    AddNewest(oldest);
                }
                else
                {
                    Evict(oldest);
                }
            }
        }
    }

    private void Evict(SegmentBlock block)
    {
        _recency.Remove(block);
        _blocks.Remove((block.Source.Id, block.Source.IsNarrow, block.Start));
        ClearReadAhead(block);
        _spent.NoteEviction(block);
        block.IsEvicted = true;
        _bytes -= block.Buffer!.Capacity;
        block.Buffer.Release();
    }

    private void Touch(SegmentBlock block)
    {
        ClearReadAhead(block);
        _recency.Remove(block);
        AddNewest(block);
    }

    private void AddNewest(SegmentBlock block)
    {
        (block.LastRound, block.LastLoad) = (_round, _loadsBegun);
        _recency.AddNewest(block);
    }

    private void ClearReadAhead(SegmentBlock block)
    {
        if (block.IsReadAhead)
        {
            block.IsReadAhead = false;
            _readAheads--;
        }
    }
}

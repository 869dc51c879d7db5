using System.ComponentModel.DataAnnotations;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Partitions;

/// <summary>Limits for the memory of all tails in the process.</summary>
public sealed record TailOptions
{
    /// <summary>Buffer bytes of batches that are not in objects. Above it producers wait. 16 MiB to 64 GiB.</summary>
    [Range(typeof(long), "16777216", "68719476736")]
    public long UntieredBytesMax { get; init; } = 144L << 20;

    /// <summary>Buffer bytes of batches that are in objects but kept for readers near the end of the log. 0 to 64 GiB.</summary>
    [Range(typeof(long), "0", "68719476736")]
    public long RetainedBytesMax { get; init; } = 48L << 20;

    /// <summary>Bytes of batches that wait for space. Above it appends are refused with a retriable error. 1 MiB to 16 GiB.</summary>
    [Range(typeof(long), "1048576", "17179869184")]
    public long WaitingBytesMax { get; init; } = 64L << 20;

    /// <summary>Longest time an append waits for space. After it the append is refused with a retriable error. 10 ms to 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:10:00")]
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Producers that each partition remembers. Above it the producer that has been idle longest is forgotten. 100 to 1,000,000.</summary>
    [Range(100, 1_000_000)]
    public int ProducersPerPartitionMax { get; init; } = 10_000;

    /// <summary>
    /// Producers that all partitions together remember. Each takes up to 1 KiB. Above it, the partitions with the most forget those that have been
    /// idle longest, but every partition can keep 100. 1,000 to 100,000,000.
    /// </summary>
    [Range(1000, 100_000_000)]
    public int ProducersMax { get; init; } = 100_000;

    /// <summary>Up to this number of producers, every slice stores them all, which takes a few KiB. Only simulations change it.</summary>
    internal int ProducersAlwaysStored { get; init; } = 64;

    /// <summary>
    /// The most bytes of batches that a process with these limits can leave for the next one to recover. The last batch may be admitted just below
    /// <see cref="UntieredBytesMax"/>. In a small container, release 0.6 had almost twice today's default.
    /// </summary>
    public long RecoveredBytesMax => (2 * UntieredBytesMax) + BufferPool.RentBytesMax;
}

/// <summary>
/// Counts the buffer memory of all tails in the process. A buffer counts with its full size while any batch in it is needed. Batches in the same
/// buffer are counted once.
/// </summary>
internal sealed class TailMemory(TailOptions options)
{
    /// <summary>So many tiered batches may stay, whatever the limit.</summary>
    public const int RetainedBatchesMin = 16_384;

    /// <summary>
    /// A batch also takes about 100 bytes outside its buffer, which is more than a marker has. So smaller batches use up the limit as if they had this
    /// size.
    /// </summary>
    public const int RetainedBatchBytesMin = 512;

    private const int IdleRounds = 6;

    private readonly Lock _retainedLock = new();
    private readonly LinkedList<RetainedBatches> _retained = [];
    private readonly Lock _waitersLock = new();
    private readonly Queue<PartitionWriter> _waiters = new();
    private long _untieredBytes;
    private long _untieredBatchBytes;
    private long _admittedBytes;
    private long _totalBytes;
    private long _retainedBatches;
    private long _waitingBytes;
    private int _waitingAppends;
    private int _roundsWithoutUpload;

    /// <summary>Buffer bytes of batches that are not in objects.</summary>
    public long UntieredBytes => Volatile.Read(ref _untieredBytes);

    /// <summary>The size of those batches, without the unused parts of their buffers.</summary>
    public long UntieredBatchBytes => Volatile.Read(ref _untieredBatchBytes);

    /// <summary>Buffer bytes of all batches.</summary>
    public long TotalBytes => Volatile.Read(ref _totalBytes);

    /// <summary>Number of batches that wait to be sequenced.</summary>
    public int WaitingAppends => Volatile.Read(ref _waitingAppends);

    /// <summary>Number of ranges of batches that are in objects and stay in memory for readers.</summary>
    public int RetainedCount
    {
        get
        {
            lock (_retainedLock)
            {
                return _retained.Count;
            }
        }
    }

    /// <summary>The used share of the tail limit or the waiting limit, whichever is higher. An API server's batches count as waiting.</summary>
    public double Load =>
        Math.Max((double)UntieredBytes / options.UntieredBytesMax, (double)Volatile.Read(ref _waitingBytes) / options.WaitingBytesMax);

    /// <summary>The number of tiered batches in memory.</summary>
    public long RetainedBatchCount => Volatile.Read(ref _retainedBatches);

    /// <summary>The configured limits.</summary>
    public TailOptions Options => options;

    /// <summary>
    /// Reserves space for a batch until <see cref="Entered"/>. Concurrent batches exceed the limit by at most one batch; recovery relies on that.
    /// </summary>
    public bool TryAdmit(int bytes)
    {
        long before = Interlocked.Add(ref _admittedBytes, bytes) - bytes;
        if (UntieredBytes + before < options.UntieredBytesMax)
        {
            return true;
        }
        Entered(bytes);
        return false;
    }

    /// <summary>Ends the reservation of a batch that is now in its tail, or was refused after all.</summary>
    public void Entered(int bytes) => Interlocked.Add(ref _admittedBytes, -bytes);

    /// <summary>Changes <see cref="UntieredBatchBytes"/>.</summary>
    public void CountUntiered(int bytes) => Interlocked.Add(ref _untieredBatchBytes, bytes);

    /// <summary>Counts a batch that has entered a tail.</summary>
    public void Add(SharedBuffer buffer)
    {
        if (Interlocked.Increment(ref buffer.TailBatches) == 1)
        {
            Interlocked.Add(ref _totalBytes, buffer.Capacity);
        }
        if (Interlocked.Increment(ref buffer.UntieredBatches) == 1)
        {
            Interlocked.Add(ref _untieredBytes, buffer.Capacity);
        }
    }

    /// <summary>Counts a batch as tiered: it stays in memory for readers only.</summary>
    public void MarkTiered(SharedBuffer buffer)
    {
        Interlocked.Increment(ref _retainedBatches);
        if (Interlocked.Decrement(ref buffer.UntieredBatches) == 0)
        {
            Interlocked.Add(ref _untieredBytes, -buffer.Capacity);
        }
    }

    /// <summary>Stops counting a tiered batch that has left its tail.</summary>
    public void Remove(SharedBuffer buffer)
    {
        Interlocked.Decrement(ref _retainedBatches);
        if (Interlocked.Decrement(ref buffer.TailBatches) == 0)
        {
            Interlocked.Add(ref _totalBytes, -buffer.Capacity);
        }
    }

    /// <summary>Reserves bytes for a waiting batch.</summary>
    /// <returns>False if too many bytes wait already.</returns>
    public bool TryWait(int bytes)
    {
        if (Interlocked.Add(ref _waitingBytes, bytes) <= options.WaitingBytesMax)
        {
            Interlocked.Increment(ref _waitingAppends);
            return true;
        }
        Interlocked.Add(ref _waitingBytes, -bytes);
        return false;
    }

    /// <summary>Frees the bytes of a batch that no longer waits.</summary>
    public void EndWait(int bytes)
    {
        Interlocked.Add(ref _waitingBytes, -bytes);
        Interlocked.Decrement(ref _waitingAppends);
    }

    /// <summary>Adds a partition whose appends wait for space.</summary>
    public void EnqueueWaiter(PartitionWriter partition)
    {
        lock (_waitersLock)
        {
            _waiters.Enqueue(partition);
        }
    }

    /// <summary>Lets all partitions that wait now retry, in the order they began to wait.</summary>
    public void WakeWaiters()
    {
        int count;
        lock (_waitersLock)
        {
            count = _waiters.Count;
        }
        for (; count > 0; count--)
        {
            PartitionWriter? partition;
            lock (_waitersLock)
            {
                if (!_waiters.TryDequeue(out partition))
                {
                    return;
                }
            }
            partition.OnSpaceFreed();
        }
    }

    /// <summary>
    /// Notes that a partition's tail is in objects up to <paramref name="endOffset"/>. <see cref="EvictRetained"/> removes the oldest such batches
    /// from memory. The tail must pass the result to <see cref="Forget"/> when it removes the batches for another reason.
    /// </summary>
    public LinkedListNode<RetainedBatches> Retain(PartitionWriter partition, long endOffset)
    {
        lock (_retainedLock)
        {
            _roundsWithoutUpload = 0;
            return _retained.AddLast(new RetainedBatches(partition, endOffset));
        }
    }

    /// <summary>Forgets batches that have left their tail.</summary>
    public void Forget(LinkedListNode<RetainedBatches> batches)
    {
        lock (_retainedLock)
        {
            if (batches.List is not null)
            {
                _retained.Remove(batches);
            }
        }
    }

    /// <summary>Removes the oldest tiered batches until the rest fits the limit.</summary>
    public void EvictRetained() => EvictDownTo(options.RetainedBytesMax);

    /// <summary>Removes all tiered batches if no upload has finished during the last few calls. Readers have caught up by then.</summary>
    public void DropIdle()
    {
        lock (_retainedLock)
        {
            if (_roundsWithoutUpload++ < IdleRounds)
            {
                return;
            }
        }
        EvictDownTo(0);
    }

    private void EvictDownTo(long bytesMax)
    {
        long batchesMax = Math.Max(RetainedBatchesMin, bytesMax / RetainedBatchBytesMin);
        while (TotalBytes - UntieredBytes > bytesMax || RetainedBatchCount > batchesMax)
        {
            RetainedBatches oldest;
            lock (_retainedLock)
            {
                if (_retained.First is not { } first)
                {
                    return;
                }
                oldest = first.Value;
                _retained.RemoveFirst();
            }
            oldest.Partition.EvictTiered(oldest.EndOffset);
        }
    }
}

/// <summary>Batches that are in objects and stay in memory for readers.</summary>
/// <param name="Partition">Their partition.</param>
/// <param name="EndOffset">The offset after the last one.</param>
internal readonly record struct RetainedBatches(PartitionWriter Partition, long EndOffset);

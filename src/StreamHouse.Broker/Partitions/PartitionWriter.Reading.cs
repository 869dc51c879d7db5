using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <content>Serves readers: marks, visible batches, and waiting for more.</content>
internal sealed partial class PartitionWriter
{
    /// <inheritdoc/>
    public AppendResult? ReadRefusal
    {
        get
        {
            lock (_lock)
            {
                return Refusal;
            }
        }
    }

    /// <inheritdoc/>
    public PartitionStatus Describe()
    {
        lock (_lock)
        {
            return new PartitionStatus(
                Partition, Epoch, _log.Start, _log.TieredEnd, _log.HighWatermark, _log.End, _log.Tail.UntieredBytes, _closed is null)
            {
                FirstOpenOffset = _log.FirstOpenOffset, AbortedEndOffset = _log.Transactions.AbortedEndOffset,
            };
        }
    }

    /// <inheritdoc/>
    public (PartitionStatus Status, SortedDictionary<long, long> Starts) DescribeEpochs()
    {
        lock (_lock)
        {
            SortedDictionary<long, long> starts = [];
            for (int i = 0; i < _log.Tail.Count && _log.Tail[i].EndOffset <= _log.HighWatermark; i++)
            {
                starts.TryAdd(_log.Tail[i].Epoch, _log.Tail[i].BaseOffset);
            }
            starts.TryAdd(Epoch, _log.HighWatermark);
            return (Describe(), starts);
        }
    }

    /// <inheritdoc/>
    public PartitionFetch Read(in FetchPartition request, int bytesMax, bool wholeFirst, FetchHold? hold, out bool belowTail)
    {
        lock (_lock)
        {
            belowTail = false;
            return FetchRefusal(request.Offset) is { } refusal
                ? _log.Marks.Answer(refusal.Error, refusal.Message, mayPass: !IsUnreadable)
                : _log.Read(request, bytesMax, wholeFirst, hold, out belowTail);
        }
    }

    // Committed records stay true after this process has lost its lease, so they can be read while the metadata is away. But only the leader knows
    // where the log begins and ends.
    private AppendResult? FetchRefusal(long offset) =>
        !IsUnreadable && offset >= _log.Start && offset < _log.HighWatermark ? null : Refusal;

    /// <inheritdoc/>
    public bool TryReadOn(PartitionFetch fetch, long offset, int bytesMax)
    {
        lock (_lock)
        {
            return IsUnreadable || _log.TryRead(fetch, offset, bytesMax, wholeFirst: false);
        }
    }

    /// <inheritdoc/>
    public bool TryWait(FetchWaiter waiter, in FetchPartition request, long seenHighWatermark)
    {
        lock (_lock)
        {
            // A leader in doubt refuses a deleted offset again. The fetch must wait, or it would read without a pause.
            long offset = request.Offset < _log.Start && Refusal is not null ? _log.Start : request.Offset;
            return !IsUnreadable && _log.TryWait(waiter, offset, seenHighWatermark);
        }
    }

    /// <inheritdoc/>
    public void EndWait(FetchWaiter waiter)
    {
        lock (_lock)
        {
            _log.EndWait(waiter);
        }
    }

    /// <summary>See <see cref="PartitionLog.AnsweredEarlyEnd"/>.</summary>
    public long AnsweredEarlyEnd
    {
        get
        {
            lock (_lock)
            {
                return _log.AnsweredEarlyEnd;
            }
        }
    }

    /// <inheritdoc/>
    public bool HidesAnswered
    {
        get
        {
            lock (_lock)
            {
                return _closed is null && _log.AnsweredEarlyEnd > _log.HighWatermark;
            }
        }
    }

    /// <inheritdoc/>
    public Task WaitForAnsweredAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            return HidesAnswered ? _log.VisibleWaiters.AddAsync(_log.AnsweredEarlyEnd, ct) : Task.CompletedTask;
        }
    }

    /// <inheritdoc/>
    public List<TailBatch> RetainUntiered(out PartitionStatus status)
    {
        lock (_lock)
        {
            status = Describe();
            return _log.RetainVisible(Math.Max(status.LogStartOffset, status.TieredEndOffset));
        }
    }

    /// <inheritdoc cref="PartitionLog.OpenedAtOffset"/>
    public long OpenedAtOffset => _log.OpenedAtOffset;

    /// <summary>The bytes that this writer has made visible, and the offset after them.</summary>
    public (long Bytes, long EndOffset) Appended
    {
        get
        {
            lock (_lock)
            {
                return (_log.ShownBytes, _log.HighWatermark);
            }
        }
    }

    /// <summary>Returns visible batches from memory in a scattered order, with one reference to each. Every batch has the same chance.</summary>
    /// <param name="from">Batches that end at or before this offset are left out.</param>
    /// <param name="countMax">The most batches to return.</param>
    public List<BufferSlice> RetainSample(long from, int countMax)
    {
        // Any number of batches is coprime to this prime, so the steps visit no batch twice.
        const long Step = 2_654_435_761;
        lock (_lock)
        {
            int first = _log.Tail.Find(from);
            int count = Math.Max(0, _log.Tail.Find(_log.HighWatermark) - first);
            long start = (long)(StableHash.Mix((ulong)_log.HighWatermark) >> 32);
            List<BufferSlice> batches = [];
            for (int i = 0; i < Math.Min(count, countMax); i++)
            {
                BufferSlice batch = _log.Tail[first + (int)((start + (i * Step)) % count)].Slice;
                batch.Owner.Retain();
                batches.Add(batch);
            }
            return batches;
        }
    }

    /// <inheritdoc/>
    public bool Confirm(Lease row) => row.Epoch == Epoch && row.Holder == Holder;

    /// <summary>Throws if this process does not lead the partition, or is not sure that it does.</summary>
    /// <exception cref="BrokerException">This process does not lead the partition.</exception>
    public void ThrowIfNotLed()
    {
        lock (_lock)
        {
            if (Refusal is { } refusal)
            {
                throw new BrokerException(refusal.Error, refusal.Message!) { Partition = Partition };
            }
        }
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// The state of a led partition's log: its marks, its tail in memory, and the waiting fetches. Not safe for concurrent use: the lock of the
/// <see cref="PartitionWriter"/> guards it.
/// </summary>
/// <remarks>
/// <see cref="TieredEnd"/> ≤ <see cref="SealedEnd"/> ≤ <see cref="End"/>, and <see cref="Start"/>, <see cref="TieredEnd"/> ≤
/// <see cref="HighWatermark"/> ≤ <see cref="End"/>. Retention reads the manifest, so <see cref="Start"/> can pass <see cref="TieredEnd"/> while
/// the response to a commit is on its way.
/// </remarks>
internal sealed class PartitionLog(Lease lease, TailMemory memory, Lock guard, FailureLatch latch)
{
    // Partitions that no fetch has waited for share this set, which stays empty.
    private static readonly HashSet<FetchWaiter> NoWaiters = [];

    private readonly TopicPartition _partition = lease.Partition;
    private readonly long _epoch = lease.Epoch;
    private HashSet<FetchWaiter> _waiters = NoWaiters;

    /// <summary>Batches in memory.</summary>
    public HotTail Tail { get; } = new(memory);

    /// <summary>The transactions in the log.</summary>
    public PartitionTransactions Transactions { get; } = new(lease);

    /// <summary>See <see cref="PartitionStatus.FirstOpenOffset"/>.</summary>
    public long? FirstOpenOffset => Transactions.FirstOpenBelow(HighWatermark);

    /// <summary>The end of the manifest when the lease was taken.</summary>
    public long OpenedAtOffset { get; } = lease.EndOffset;

    /// <summary>First readable offset.</summary>
    public long Start { get; private set; } = lease.LogStartOffset;

    /// <summary>End of the records in objects.</summary>
    public long TieredEnd { get; private set; } = lease.EndOffset;

    /// <summary>End of the records that are in objects or being uploaded.</summary>
    public long SealedEnd { get; private set; } = lease.EndOffset;

    /// <summary>End of the records that readers see.</summary>
    public long HighWatermark { get; private set; } = lease.EndOffset;

    /// <summary>End of the sequenced records: the next offset to assign.</summary>
    public long End { get; private set; } = lease.EndOffset;

    /// <summary>End of the records whose producers did not wait until they were durable. May be above <see cref="HighWatermark"/>.</summary>
    public long AnsweredEarlyEnd { get; set; }

    /// <summary>The bytes of all batches that were appended here, and have become visible.</summary>
    public long ShownBytes { get; private set; }

    /// <summary>Callers that wait for <see cref="HighWatermark"/>.</summary>
    public OffsetWaiters VisibleWaiters { get; } = new();

    /// <summary>Adds a sequenced batch at <see cref="End"/> and takes over one reference to its buffer.</summary>
    public void Add(in TailBatch batch)
    {
        Invariant.Check(batch.BaseOffset == End && batch.Count > 0, "Batches have no gaps, and each offset belongs to one of them.", latch);
        Invariant.Check(batch.Epoch <= _epoch, "No batch is from a later epoch than the lease.", latch);
        Tail.Add(batch);
        RecordBatchView view = new(batch.Slice.Span);
        if (view.IsTransactional)
        {
            Transactions.Add(view);
        }
        End = batch.EndOffset;
        CheckMarks();
    }

    /// <summary>Adds records at <see cref="End"/> that an API server has stored. They leave a gap in the tail.</summary>
    public void AddReferenced(int count) => End += count;

    /// <summary>Moves <see cref="SealedEnd"/> past records that an API server has stored.</summary>
    public void SealReferenced(long end)
    {
        SealedEnd = end;
        CheckMarks();
    }

    /// <summary>Makes all records below <paramref name="end"/> visible to readers.</summary>
    /// <param name="end">The new high watermark.</param>
    /// <param name="bytes">The bytes that became visible.</param>
    public void Show(long end, int bytes)
    {
        Invariant.Check(end >= HighWatermark, "Readers never lose records that they have seen.", latch);
        HighWatermark = end;
        ShownBytes += bytes;
        CheckMarks();
        foreach (FetchWaiter waiter in _waiters)
        {
            waiter.BytesVisible(bytes);
        }
        if (Transactions.Show(end))
        {
            // A marker is small, but it can make many bytes visible to readers of committed records.
            WakeReaders();
        }
        VisibleWaiters.OnReached(end);
    }

    /// <summary>
    /// Returns the batches from <see cref="SealedEnd"/> on for an upload, with one reference to each. It ends at <paramref name="end"/>, or after the
    /// first batch that reaches <paramref name="bytesMax"/>.
    /// </summary>
    /// <param name="end">The end of the last batch.</param>
    /// <param name="bytesMax">The size that ends the slice.</param>
    /// <param name="bytes">The size of the batches.</param>
    /// <param name="uncompressedBytes">The size that they have without compression; null if it is unknown for one of them.</param>
    public List<BufferSlice> Seal(long end, long bytesMax, out long bytes, out long? uncompressedBytes)
    {
        List<BufferSlice> batches = [];
        bytes = 0;
        uncompressedBytes = 0;

        // The index of a slice has 32 bits for an offset. The gaps of a mirror can be longer.
        end = Math.Min(end, SealedEnd + int.MaxValue);
        for (int i = Tail.Find(SealedEnd); i < Tail.Count && Tail[i].EndOffset <= end && bytes < bytesMax; i++)
        {
            BufferSlice slice = Tail[i].Slice;
            slice.Owner.Retain();
            batches.Add(slice);

            // The caller reads all headers next, while appends wait for the partition's lock.
            ProcessorCache.Prefetch(slice.Span, bytesMax: 128);
            bytes += slice.Length;
            uncompressedBytes += Tail[i].UncompressedBytes > 0 ? Tail[i].UncompressedBytes : null;
            SealedEnd = Tail[i].EndOffset;
        }
        return batches;
    }

    /// <summary>Notes that the manifest contains everything below <paramref name="end"/>.</summary>
    public void MarkTiered(long end)
    {
        Invariant.Check(end > TieredEnd, "Each committed slice extends the manifest.", latch);
        TieredEnd = end;
        Tail.MarkTiered(end);
        Transactions.MarkTiered(end);
        CheckMarks();
    }

    /// <summary>Copies the batches of a committed slice. Returns false unless the tail has them all, and they fill the destination.</summary>
    public bool TryCopyTiered(long baseOffset, long endOffset, Span<byte> destination)
    {
        long next = baseOffset;
        for (int i = Tail.Find(baseOffset); i < Tail.Count && next < Math.Min(endOffset, TieredEnd); i++)
        {
            if (Tail[i].BaseOffset != next || !Tail[i].Slice.Span.TryCopyTo(destination))
            {
                return false;
            }
            destination = destination[Tail[i].Slice.Length..];
            next = Tail[i].EndOffset;
        }
        return next == endOffset && destination.IsEmpty;
    }

    /// <summary>Moves <see cref="Start"/> forward, never back.</summary>
    public void MoveStart(long offset)
    {
        Start = Math.Max(Start, offset);
        CheckMarks();
        WakeReaders();
    }

    /// <summary>Reads visible batches from memory; see <see cref="PartitionWriter.Read"/>.</summary>
    public PartitionFetch Read(in FetchPartition request, int bytesMax, bool wholeFirst, FetchHold? hold, out bool belowTail)
    {
        LogMarks marks = Marks;
        (BrokerErrorCode error, string? message) = marks.Check(request);
        PartitionFetch fetch = marks.Answer(error, message, hold, isolation: request.Isolation);
        fetch.TailStart = Tail.StartOffset;
        belowTail = error == BrokerErrorCode.None && !TryRead(fetch, request.Offset, bytesMax, wholeFirst);
        return fetch;
    }

    /// <summary>Adds the visible batches from an offset on to an answer.</summary>
    /// <returns>False if the batch at the offset must be read from objects.</returns>
    public bool TryRead(PartitionFetch fetch, long offset, int bytesMax, bool wholeFirst)
    {
        long end = Math.Min(HighWatermark, fetch.ReadEnd);
        if (offset < end && offset < Tail.StartOffset)
        {
            return false;
        }
        for (int i = Tail.Find(offset); i < Tail.Count && Tail[i].EndOffset <= end; i++)
        {
            BufferSlice slice = Tail[i].Slice;
            if (fetch.Bytes == 0 && new RecordBatchView(slice.Span).RecordCount == 0)
            {
                // Some clients make no progress with a response that has only the empty batches of a gap. The count must include them,
                // because the search for aborted transactions ends where the count does.
                fetch.Count(Tail[i].EndOffset - Math.Max(Tail[i].BaseOffset, offset));
                continue;
            }
            bool fits = fetch.Bytes + (long)slice.Length <= bytesMax && (fetch.Hold is null || fetch.Hold.MayTake(slice));
            if (!fits && !(wholeFirst && fetch.Bytes == 0))
            {
                break;
            }
            if (fetch.Hold is { Copies: not null } && i + 2 < Tail.Count)
            {
                ProcessorCache.Prefetch(Tail[i + 2].Slice.Span, bytesMax: 2048);
            }
            if (fetch.Hold?.TryAddCopy(fetch, slice) != true)
            {
                slice.Owner.Retain();
                fetch.Add(slice);
            }
            fetch.Count(Tail[i].EndOffset - Math.Max(Tail[i].BaseOffset, offset));
        }
        return true;
    }

    private void CheckMarks()
    {
        Invariant.Check(guard.IsHeldByCurrentThread, "The partition's lock guards the log.", latch);
        Invariant.Check(TieredEnd <= SealedEnd && SealedEnd <= End, "Only sequenced records are sealed, and only sealed ones are tiered.", latch);
        Invariant.Check(
            Start <= HighWatermark && TieredEnd <= HighWatermark && HighWatermark <= End,
            "Readers see what is in objects, and nothing that does not exist.", latch);
    }

    /// <summary>The marks now.</summary>
    public LogMarks Marks => new(_partition, _epoch, Start, HighWatermark, End)
    {
        FirstOpen = FirstOpenOffset, AbortedEnd = Transactions.AbortedEndOffset,
    };

    /// <summary>Returns the visible batches from an offset on, with one reference to each.</summary>
    public List<TailBatch> RetainVisible(long fromOffset)
    {
        List<TailBatch> batches = [];
        for (int i = Tail.Find(fromOffset); i < Tail.Count && Tail[i].EndOffset <= HighWatermark; i++)
        {
            Tail[i].Slice.Owner.Retain();
            batches.Add(Tail[i]);
        }
        return batches;
    }

    /// <summary>Registers a waiting fetch. False if the log has changed since the fetch read it.</summary>
    public bool TryWait(FetchWaiter waiter, long offset, long seenHighWatermark)
    {
        if (HighWatermark != seenHighWatermark || offset < Start)
        {
            return false;
        }
        _waiters = _waiters == NoWaiters ? [] : _waiters;
        _waiters.Add(waiter);
        return true;
    }

    /// <summary>Removes a waiting fetch.</summary>
    public void EndWait(FetchWaiter waiter)
    {
        // Each append walks the empty places too.
        if (_waiters.Remove(waiter) && _waiters.Capacity > 64 * (_waiters.Count + 1))
        {
            _waiters.TrimExcess();
        }
    }

    /// <summary>Wakes all waiting fetches.</summary>
    public void WakeReaders()
    {
        foreach (FetchWaiter waiter in _waiters)
        {
            waiter.Wake();
        }
    }
}

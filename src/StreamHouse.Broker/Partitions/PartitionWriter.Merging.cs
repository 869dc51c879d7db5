using StreamHouse.Broker.Convergence;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Threading;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <content>
/// The merges of an active-active partition. A small batch can rewrite large states. So merges have a lock of their own, which is taken before the
/// partition's, and never on a <see cref="SharedThread"/>. Producers' batches wait in the queue for their merge.
/// </content>
internal sealed partial class PartitionWriter
{
    private readonly Lock _mergeLock = new();
    private volatile MergeState? _merges;
    private long _tombstoneFence;
    private bool _isMerging;

    /// <summary>The keys of an active-active partition. Null for other partitions, and until <see cref="BeginMerging"/>.</summary>
    public MergeState? Merges => _merges;

    /// <summary>Tombstones from this offset on must not expire.</summary>
    public long TombstoneFence => Volatile.Read(ref _tombstoneFence);

    /// <summary>Merges records of another region, and appends the states that have changed.</summary>
    /// <param name="records">The records of one batch. If they are admitted, the reader has moved past those that were merged.</param>
    /// <param name="position">The other region's next offset. It moves with the reader, and earlier records are skipped.</param>
    /// <param name="hasMore">Whether records are left, because one batch does not hold all states.</param>
    /// <exception cref="BrokerException">A record is no merged state, or the result cannot be stored.</exception>
    public AdmissionOutcome AppendMerged(ref RecordReader records, ref long position, out bool hasMore)
    {
        hasMore = true;
        using (EnterMerge())
        {
            if (AppendOfRegion(batch: null, out _) is not AdmissionOutcome.Admitted and var obstacle)
            {
                return obstacle;
            }
            RecordReader rest = records;
            long next = position;
            using MergedBatch merged = _merges!.MergeRemote(ref rest, ref next, NowMs, out hasMore);
            BufferSlice? built = merged.Count == 0 ? null : _services.Slabs.Copy(merged.Build(new RecordBatchOptions(), Config));
            try
            {
                AdmissionOutcome outcome = AppendOfRegion(built, out long endOffset);
                if (outcome == AdmissionOutcome.Admitted)
                {
                    _merges.Commit(merged, endOffset);
                    records = rest;
                    position = next;
                }
                return outcome;
            }
            finally
            {
                built?.Owner.Release();
            }
        }
    }

    /// <summary>Sequences the appends that have waited for the state of the keys.</summary>
    public void BeginMerging(MergeState loaded)
    {
        _merges = loaded;
        SequenceWaiting();
    }

    /// <summary>Lets the tombstones below an offset expire, and forgets their keys.</summary>
    public void MoveTombstoneFence(long offset)
    {
        using (EnterMerge())
        {
            Volatile.Write(ref _tombstoneFence, offset);
            _merges?.ForgetTombstones(offset);
        }
    }

    private Lock.Scope EnterMerge()
    {
        Invariant.Check(!SharedThread.IsCurrent, "No merge holds up a thread that all topics share.", _services.Latch);
        Invariant.Check(!_lock.IsHeldByCurrentThread, "No merge holds the lock that acknowledgements take.", _services.Latch);
        return _mergeLock.EnterScope();
    }

    // Without a batch it only asks whether a link may append.
    private AdmissionOutcome AppendOfRegion(BufferSlice? batch, out long endOffset)
    {
        lock (_lock)
        {
            AdmissionOutcome outcome = CheckLink() ?? (batch is { } built ? _sequencer.AppendOfLink(built) : AdmissionOutcome.Admitted);
            endOffset = _log.End;
            return outcome;
        }
    }

    // It yields before each merge, because its caller may serve other partitions too.
    private async Task MergeWaitingAsync()
    {
        await SharedThread.LeaveAsync();
        try
        {
            do
            {
                await Task.Yield();
            }
            while (TryMergeNext());
        }
        catch (Exception e)
        {
            // The keys' state may lack a batch that the log has.
            Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
            Close(BrokerErrorCode.Internal, $"Unexpected error in the server: {e.Message}");
        }
    }

    // The queue may refuse the batch during its merge. The result is then dropped.
    private bool TryMergeNext()
    {
        using (EnterMerge())
        {
            using LocalMerge? merge = TakeUnmerged();
            if (merge is null)
            {
                return false;
            }
            try
            {
                merge.Run(_merges!, Config, NowMs, _services.Slabs);
            }
            catch (BrokerException e)
            {
                merge.Refusal = e;
            }
            catch (Exception e)
            {
                Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
                merge.Refusal = new BrokerException(BrokerErrorCode.Internal, $"Unexpected error in the server: {e.Message}");
            }
            SequenceWaiting(merge);
            if (merge.EndOffset is { } endOffset)
            {
                _merges!.Commit(merge.Merged!, endOffset);
            }
            return true;
        }
    }

    private LocalMerge? TakeUnmerged()
    {
        lock (_lock)
        {
            if (!_sequencer.WantsMerge || _queue.FindNext() is not { } next)
            {
                _isMerging = false;
                return null;
            }
            next.Value.Request.Batch.Owner.Retain();
            return new LocalMerge(next.Value.Request.Batch);
        }
    }
}

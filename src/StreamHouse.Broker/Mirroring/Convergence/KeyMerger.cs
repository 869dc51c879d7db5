using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Mirroring.Convergence;

/// <summary>
/// Merges the writes of producers and of other regions into an active-active partition. A small batch can rewrite large states. So merges have a
/// lock of their own, which is taken before the partition's, and never on a shared thread. Thread-safe.
/// </summary>
internal sealed class KeyMerger(PartitionWriter writer, MergeState state) : IKeyMerger
{
    private readonly Lock _lock = new();
    private readonly PartitionServices _services = writer.Services;

    /// <summary>The keys of the partition.</summary>
    public MergeState State => state;

    /// <inheritdoc/>
    public bool HoldsWrites => state.HeldSince is not null;

    private long NowMs => _services.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns the merger of a partition. Null unless the partition is active-active, and its keys are loaded.</summary>
    public static KeyMerger? Of(PartitionWriter writer) => (KeyMerger?)writer.Merges.Merger;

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
            AdmissionOutcome outcome = writer.Merges.AppendOfRegion(batch: null, out _);
            if (outcome != AdmissionOutcome.Admitted)
            {
                return outcome;
            }
            RecordReader rest = records;
            long next = position;
            using MergedBatch merged = state.MergeRemote(ref rest, ref next, NowMs, out hasMore);
            BufferSlice? built = merged.Count == 0 ? null : _services.Slabs.Copy(merged.Build(new RecordBatchOptions(), writer.Config));
            try
            {
                outcome = writer.Merges.AppendOfRegion(built, out long endOffset);
                if (outcome == AdmissionOutcome.Admitted)
                {
                    state.Commit(merged, endOffset);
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

    /// <summary>Lets the tombstones below an offset expire, and forgets their keys.</summary>
    public void MoveTombstoneFence(long offset)
    {
        using (EnterMerge())
        {
            writer.Merges.TombstoneFence = offset;
            state.ForgetTombstones(offset);
        }
    }

    /// <inheritdoc/>
    public async Task MergeWaitingAsync()
    {
        await CurrentWork.MayBeLongAsync();
        try
        {
            // Yield before each merge, because the caller may serve other partitions too.
            do
            {
                await Task.Yield();
            }
            while (TryMergeNext());
        }
        catch (Exception e)
        {
            // The keys' state may lack a batch that the log has.
            writer.Close(BrokerErrorCode.Internal, ReportFault(e));
        }
    }

    private Lock.Scope EnterMerge()
    {
        Invariant.Check(!CurrentWork.MustBeShort, "No merge holds up a thread that all topics share.", _services.Latch);
        Invariant.Check(!writer.Merges.IsUnderLock, "No merge holds the lock that acknowledgements take.", _services.Latch);
        return _lock.EnterScope();
    }

    // The queue may refuse the batch during its merge. The result is then dropped.
    private bool TryMergeNext()
    {
        using (EnterMerge())
        {
            using LocalMerge? merge = writer.Merges.TakeUnmerged();
            if (merge is null)
            {
                return false;
            }
            using MergedBatch? merged = Build(merge);
            writer.SequenceWaiting(merge);
            if (merge.EndOffset is { } endOffset)
            {
                state.Commit(merged!, endOffset);
            }
            return true;
        }
    }

    // Gives the merge its batch or its refusal, and returns the new states.
    private MergedBatch? Build(LocalMerge merge)
    {
        MergedBatch? merged = null;
        try
        {
            TopicConfig config = writer.Config;
            RecordBatchView view = new(merge.Source.Span);
            merged = state.MergeLocal(view, config, NowMs);
            RecordBatchOptions options = new()
            {
                Codec = view.Codec,
                ProducerId = view.ProducerId,
                ProducerEpoch = view.ProducerEpoch,
                BaseSequence = view.BaseSequence,
            };
            merge.Built = _services.Slabs.Copy(merged.Build(options, config));
            merge.Count = merged.Count;
            merge.UncompressedBytes = merged.Bytes;
        }
        catch (BrokerException e)
        {
            merge.Refusal = e;
        }
        catch (Exception e)
        {
            merge.Refusal = new BrokerException(BrokerErrorCode.Internal, ReportFault(e));
        }
        return merged;
    }

    // Returns the message for producers.
    private string ReportFault(Exception fault)
    {
        Partitions.Log.AppendFaulted(_services.Logger, writer.Topic, writer.Partition.Partition, fault);
        return $"Unexpected error in the server: {fault.Message}";
    }
}

using System.Buffers;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Partitions;

/// <content>Checks that a transaction may begin in the partition, and appends the marker that ends it.</content>
internal sealed partial class PartitionWriter
{
    /// <summary>See <see cref="IPartitions.WriteMarkerAsync"/>. The marker overtakes batches that wait for a check.</summary>
    public Task<AppendResult> AppendMarker(TransactionMarker marker)
    {
        ArrayBufferWriter<byte> bytes = new();
        new ControlRecord(marker.IsCommit ? ControlRecordType.Commit : ControlRecordType.Abort, marker.Number)
            .WriteBatch(bytes, NowMs, marker.ProducerId, marker.ProducerEpoch);
        BufferSlice batch = _services.Slabs.Store(bytes.WrittenSpan);
        try
        {
            // An append can start the log's writer, which must stay on the disk's thread.
            using ChainPause pause = CurrentWork.PauseChain();
            return AppendPrepared(new AppendRequest(Partition, batch, Acks.All) { UncompressedBytes = batch.Length });
        }
        finally
        {
            batch.Owner.Release();
        }
    }

    /// <inheritdoc/>
    public List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset, out long knownFrom)
    {
        lock (_lock)
        {
            knownFrom = _log.Transactions.AbortedKnownFrom;
            return _log.Transactions.ListAborted(fromOffset, toOffset);
        }
    }

    /// <summary>The epoch of a producer's transaction that has no marker here. Null if there is none.</summary>
    public short? FindOpenEpoch(long producerId)
    {
        lock (_lock)
        {
            return _log.Transactions.FindOpen(producerId)?.Epoch;
        }
    }

    // The check starts when the batch arrives, so that the checks of several producers overlap.
    private AppendRequest StartCheck(in AppendRequest request, TransactionClaim claim)
    {
        RecordBatchView batch = new(request.Batch.Span);
        lock (_lock)
        {
            if (!batch.IsTransactional || _log.Transactions.FindOpen(batch.ProducerId)?.Epoch == batch.ProducerEpoch)
            {
                return request;
            }
        }
        return request with { Verdict = CheckAsync(claim, batch.ProducerId, batch.ProducerEpoch) };
    }

    private async Task<ClaimVerdict> CheckAsync(TransactionClaim claim, long producerId, short epoch)
    {
        CurrentWork.JoinChain();
        try
        {
            ITransactionCheck check = _services.Transactions;
            return new ClaimVerdict(await StorageFaults.TranslateAsync(() => check.CheckAsync(claim, producerId, epoch, Partition, default)), null);
        }
        catch (BrokerException e)
        {
            // The batch is not stored, regardless of how the check ended.
            return new ClaimVerdict(-1, AppendResult.Refused(e.Code == BrokerErrorCode.TimedOut ? BrokerErrorCode.Overloaded : e.Code, e.Message));
        }
        catch (Exception e)
        {
            Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
            return new ClaimVerdict(-1, AppendResult.Refused(BrokerErrorCode.Internal, $"Unexpected error in the server: {e.Message}"));
        }
    }

    private async Task SequenceAfterAsync(Task verdict)
    {
        CurrentWork.JoinChain();
        await verdict;
        using ChainPause pause = CurrentWork.PauseChain();
        SequenceWaiting();
    }
}

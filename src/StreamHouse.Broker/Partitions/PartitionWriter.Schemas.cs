using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Partitions;

/// <content>Checks a batch again that waits for a schema. Another server may have registered that a moment ago.</content>
internal sealed partial class PartitionWriter
{
    // Only batches in the queue get here, so its limit bounds their memory. The queue may refuse the batch and release its buffer meanwhile.
    private async Task RecheckAsync(BufferSlice batch, TaskCompletionSource<AppendResult?> recheck)
    {
        batch.Owner.Retain();
        await CurrentWork.MayBeLongAsync();
        AppendResult? refusal;
        try
        {
            refusal = await _services.Intake.RecheckAsync(batch, Config, Topic);
        }
        catch (Exception e)
        {
            Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
            refusal = AppendResult.Refused(BrokerErrorCode.Internal, $"Unexpected error in the server: {e.Message}");
        }
        batch.Owner.Release();

        // After PassHeldTo, two writers check the batch.
        recheck.TrySetResult(refusal);
        SequenceWaiting();
    }
}

using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Partitions;

/// <content>Appends to split topics.</content>
internal sealed partial class AppendSequencer
{
    private PassedSequences? _passed;

    private bool WillPass(in AppendRequest request) =>
        request is { IsLate: true, KeyMovedAt: > 0 } && request.KeyMovedAt <= partition.Splits.Settled;

    // Null if the batch may go on. It is no retry of a stored batch.
    private Task<AppendResult>? AnswerForSplits(in AppendRequest request, ProducerStamp? stamp)
    {
        PartitionSplits splits = partition.Splits;

        // A waiting append would block its connection, and with it the parent's last batches.
        if (splits.AwaitedParent is { } parent)
        {
            return partition.RefuseForNow(request, AppendResult.Refused(
                BrokerErrorCode.Overloaded, $"{partition.Name} is new, and opens when partition {parent} has finished its split. Retry."));
        }
        if (KeepLateOrder(request, stamp) is { } unordered)
        {
            return unordered;
        }
        splits.NoteBatch(stamp?.ProducerId ?? -1);
        int movedAt = request.KeyMovedAt;
        if (movedAt > 0 && movedAt <= splits.Settled)
        {
            return RefuseMovedKey(request, stamp, splits.Moved!);
        }

        // The next leader takes moved keys again unless the split offset is stored. A producer that had rerouted them could then write them twice.
        if (request.KeysCheckedFor < splits.Refused || (movedAt > 0 && movedAt <= splits.Refused))
        {
            return partition.RefuseForNow(request, AppendResult.Refused(BrokerErrorCode.Overloaded, $"{partition.Name} is being split. Retry."));
        }
        if (movedAt > 0)
        {
            Invariant.Check(splits.IsDue, "A parent takes moved keys only until it has stored its split offset.", services.Latch);
            splits.NoteMovedKey();
        }
        return null;
    }

    // A producer has placed its late records before all that it sends to the child itself. So the child takes them only in that order.
    private Task<AppendResult>? KeepLateOrder(in AppendRequest request, ProducerStamp? stamp)
    {
        if (request.LateProducerId is not { } late)
        {
            bool wouldOvertake = stamp is { } own && partition.Splits.AwaitsLateBatch(own.ProducerId) && !producers.Contains(own.ProducerId);
            return !wouldOvertake ? null : partition.RefuseForNow(request, AppendResult.Refused(
                BrokerErrorCode.Overloaded, $"The producer still has older records for {partition.Name} in its parent's batches. Retry."));
        }
        if (producers.Contains(late))
        {
            services.Metrics.BatchRefused(BrokerErrorCode.InvalidRecord);
            return Task.FromResult(Refuse(
                BrokerErrorCode.InvalidRecord,
                $"'{partition.Topic}' was split, and the batch comes too late: {partition.Name} already has newer records of its producer. "
                + "Storing it could break the order of a key."));
        }
        partition.Splits.NoteLateBatch(late);
        return null;
    }

    private Task<AppendResult> RefuseMovedKey(in AppendRequest request, ProducerStamp? stamp, MovedKeys moved)
    {
        AppendResult refusal = Refuse(
            BrokerErrorCode.KeyMoved,
            $"'{partition.Topic}' was split, and a key of the batch no longer belongs in partition {moved.Partition}. Nothing was written. "
            + $"Refresh the metadata, and place keys by {moved.Partitioner.Name()} among {moved.Last} partitions.");
        if (request.IsLate)
        {
            if (stamp is { } passed)
            {
                (_passed ??= new(services.Memory.Options.ProducersPerPartitionMax)).Note(passed);
            }
            return Task.FromResult(refusal);
        }
        if (stamp is { } known)
        {
            return RefuseOutside(request, known, refusal);
        }
        services.Metrics.BatchRefused(refusal.Error);
        return Task.FromResult(refusal);
    }
}

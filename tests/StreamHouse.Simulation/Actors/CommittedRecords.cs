using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Simulation.Actors;

/// <summary>What a Kafka consumer of committed records makes of a fetch response.</summary>
internal sealed record CommittedRecords(List<(long Offset, ulong Hash)> Records, List<TransactionMarker> Markers, long NextOffset)
{
    /// <summary>Skips a producer's batches from the first offset of an aborted transaction to the next abort marker, as Kafka's clients do.</summary>
    public static CommittedRecords Of(Fetched fetched, long offset)
    {
        (List<(long Offset, ulong Hash)> records, List<TransactionMarker> markers, long next) = ([], [], offset);
        Queue<AbortedTransaction> ahead = new(fetched.Aborted);
        HashSet<long> aborting = [];
        for (ReadOnlySpan<byte> rest = fetched.Batches; !rest.IsEmpty;)
        {
            RecordBatchView batch = new(rest[..(int)new RecordBatchView(rest).SizeBytes]);
            next = batch.BaseOffset + batch.LastOffsetDelta + 1;
            while (ahead.TryPeek(out AbortedTransaction aborted) && aborted.FirstOffset < next)
            {
                aborting.Add(ahead.Dequeue().ProducerId);
            }
            if (batch.IsControl)
            {
                ControlRecord control = ControlRecord.Read(batch);
                markers.Add(new TransactionMarker(batch.ProducerId, batch.ProducerEpoch, control.Type == ControlRecordType.Commit, control.CoordinatorEpoch));
                if (control.Type == ControlRecordType.Abort)
                {
                    aborting.Remove(batch.ProducerId);
                }
            }
            else if (!aborting.Contains(batch.ProducerId))
            {
                records.AddRange(RecordMaker.Read(batch.Bytes).Where(r => r.Offset >= offset));
            }
            rest = rest[batch.Bytes.Length..];
        }
        return new CommittedRecords(records, markers, next);
    }
}

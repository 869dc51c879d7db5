using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>Recognizes the batches that belong to the given aborted transactions.</summary>
internal sealed class AbortedBatches(IEnumerable<AbortedTransaction> transactions)
{
    private readonly (long ProducerId, long FirstOffset, long LastOffset)[] _sorted =
        [.. transactions.Select(t => (t.ProducerId, t.FirstOffset, t.LastOffset)).Order()];

    /// <summary>Whether a batch has records of one of the transactions. Their markers do not count.</summary>
    public bool Contains(in RecordBatchView batch)
    {
        if (!batch.IsTransactional || batch.IsControl)
        {
            return false;
        }

        // The transactions of a producer do not overlap. So only the last one that begins at or before the batch can contain it.
        int before = ~Array.BinarySearch(_sorted, (batch.ProducerId, batch.BaseOffset, long.MaxValue)) - 1;
        return before >= 0 && _sorted[before].ProducerId == batch.ProducerId && batch.BaseOffset <= _sorted[before].LastOffset;
    }
}

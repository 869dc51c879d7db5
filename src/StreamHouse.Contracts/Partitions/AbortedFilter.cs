using StreamHouse.Records;

namespace StreamHouse.Contracts.Partitions;

/// <summary>Recognizes the batches of a fetch that readers of committed records must not see: markers, and batches of aborted transactions.</summary>
/// <param name="aborted">The aborted transactions that overlap the batches, in any order.</param>
public struct AbortedFilter(IReadOnlyList<AbortedTransaction> aborted)
{
    private readonly AbortedTransaction[] _byStart = aborted.Count == 0 ? [] : [.. aborted.OrderBy(static a => a.FirstOffset)];

    // For each producer, the marker offset of its newest aborted transaction that has begun so far.
    private readonly Dictionary<long, long>? _ends = aborted.Count == 0 ? null : [];
    private int _begun;

    /// <summary>Whether a batch is hidden. Pass the batches in the order of their offsets. Only the header is read.</summary>
    public bool Hides(RecordBatchView batch)
    {
        if (batch.IsControl || !batch.IsTransactional || _ends is null)
        {
            return batch.IsControl;
        }
        for (; _begun < _byStart.Length && _byStart[_begun].FirstOffset <= batch.LastOffset; _begun++)
        {
            AbortedTransaction begun = _byStart[_begun];
            _ends[begun.ProducerId] = Math.Max(begun.LastOffset, _ends.GetValueOrDefault(begun.ProducerId));
        }
        return _ends.TryGetValue(batch.ProducerId, out long end) && batch.BaseOffset < end;
    }
}

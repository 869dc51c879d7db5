using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>Lists the aborted transactions of a fetch in the order in which the reader meets them.</summary>
/// <remarks>
/// Most clients sort the list. kafkajs does not, and takes at most one entry for each record or marker. If it takes an entry too late, it shows
/// aborted records, or misses the marker and skips the producer's committed records. Here each entry is ordered by its first batch in the response.
/// These batches are distinct, so kafkajs takes every entry in time. An order by first offset or by marker does not ensure that.
/// </remarks>
internal static class AbortedList
{
    public static FetchResponse.AbortedTransaction[] Of(PartitionFetch fetch)
    {
        if (fetch.Aborted.Count == 0)
        {
            return [];
        }
        var list = new FetchResponse.AbortedTransaction[fetch.Aborted.Count];
        for (int i = 0; i < list.Length; i++)
        {
            list[i] = new FetchResponse.AbortedTransaction { ProducerId = fetch.Aborted[i].ProducerId, FirstOffset = fetch.Aborted[i].FirstOffset };
        }
        if (list.Length > 1)
        {
            Array.Sort(RanksOf(fetch), list);
        }
        return list;
    }

    // Transactions without a batch in the response come last, in the order of their first offsets.
    private static int[] RanksOf(PartitionFetch fetch)
    {
        IReadOnlyList<AbortedTransaction> aborted = fetch.Aborted;
        int[] ranks = new int[aborted.Count];

        // For each producer, the first transaction that the walk has not met. For each transaction, the next one of its producer, or -1.
        Dictionary<long, int> unmet = [];
        int[] following = new int[aborted.Count];
        for (int i = aborted.Count - 1; i >= 0; i--)
        {
            ranks[i] = aborted.Count + i;
            following[i] = unmet.GetValueOrDefault(aborted[i].ProducerId, -1);
            unmet[aborted[i].ProducerId] = i;
        }

        Span<byte> joined = stackalloc byte[RecordBatchLayout.Records];
        SliceCursor cursor = new(fetch.Slices);
        int met = 0;
        for (long left = fetch.Bytes - fetch.PinnedBytes; left >= RecordBatchLayout.Records && met < ranks.Length;)
        {
            RecordBatchView batch = new(cursor.Peek(joined));
            if (batch.IsTransactional && unmet.TryGetValue(batch.ProducerId, out int next) && next >= 0
                && aborted[next].FirstOffset <= batch.LastOffset)
            {
                ranks[next] = met++;
                unmet[batch.ProducerId] = following[next];
            }
            long bytes = Math.Clamp(batch.SizeBytes, RecordBatchLayout.Records, left);
            cursor.Advance(bytes, kept: null);
            left -= bytes;
        }
        return ranks;
    }
}

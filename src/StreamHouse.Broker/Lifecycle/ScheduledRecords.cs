using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Keeps the slices that queues with schedules have not finished, for the longest delay beyond their retention.</summary>
internal sealed class ScheduledRecords(ILookup<TopicId, (long DelayMs, Dictionary<int, long> Starts)> queues)
{
    public static async Task<ScheduledRecords> FindAsync(QueueRows all, CancellationToken ct) => new(
        (await all.ListAsync(ct)).GroupBy(row => (row.Partition.Topic, row.Group)).ToLookup(
            rows => rows.Key.Topic,
            rows => (all.RulesOf(rows.First()).DelayMaxMs, rows.ToDictionary(row => row.Partition.Partition, row => row.StartOffset))));

    /// <summary>How much longer a slice lives, in ms. A partition without a row starts at offset 0.</summary>
    public long ExtraAgeOf(SegmentRow slice)
    {
        long extra = 0;
        foreach ((long delayMs, Dictionary<int, long> starts) in queues[slice.Partition.Topic])
        {
            extra = slice.EndOffset > starts.GetValueOrDefault(slice.Partition.Partition) ? Math.Max(extra, delayMs) : extra;
        }
        return extra;
    }
}

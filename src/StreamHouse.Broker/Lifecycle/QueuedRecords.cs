using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// The records that queues have not finished. Their slices stay for the longest delay beyond their retention, and then until they have letters.
/// </summary>
internal sealed class QueuedRecords(ILookup<TopicId, QueuedRecords.Queue> queues)
{
    public static async Task<QueuedRecords> FindAsync(QueueRows all, CancellationToken ct) => new(
        (await all.ListAsync(ct)).GroupBy(row => (row.Partition.Topic, row.Group)).ToLookup(
            rows => rows.Key.Topic,
            rows => new Queue(
                GroupName.WithoutPrefix(rows.Key.Group), all.RulesOf(rows.First()),
                rows.ToDictionary(row => row.Partition.Partition, row => row.StartOffset),
                [.. rows.Where(row => row.Counts.Dead + row.Counts.Expired > 0).Select(row => row.Partition.Partition)])));

    /// <summary>How much longer a slice lives, in ms.</summary>
    public long ExtraAgeOf(SegmentRow slice)
    {
        long extra = 0;
        foreach (Queue queue in queues[slice.Partition.Topic])
        {
            long delayMs = queue.Rules.DelayMaxMs;
            extra = queue.IsBehind(slice.Partition, slice.EndOffset) ? Math.Max(extra, delayMs) : extra;
        }
        return extra;
    }

    /// <summary>The groups that want dead letters, and have dead records, or unfinished ones below an offset.</summary>
    public IEnumerable<string> GroupsWithLetters(TopicPartition partition, long end) =>
        queues[partition.Topic]
            .Where(queue => queue.Rules.DeadLetters.Length > 0 && (queue.IsBehind(partition, end) || queue.WithDead.Contains(partition.Partition)))
            .Select(queue => queue.Group);

    /// <summary>A queue with its start offsets, and the partitions with dead records. A partition without a row starts at offset 0.</summary>
    internal sealed record Queue(string Group, QueueRules Rules, Dictionary<int, long> Starts, HashSet<int> WithDead)
    {
        public bool IsBehind(TopicPartition partition, long end) => Starts.GetValueOrDefault(partition.Partition) < end;
    }
}

/// <summary>Lets a queue's records below an offset expire. Returns the first offset that their letters need, at most that one.</summary>
internal delegate Task<long> QueuedExpiry(string group, TopicPartition partition, long end);

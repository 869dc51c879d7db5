using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Finds the copied records that retention keeps for the groups of promoted mirrors. See <see cref="StoredMirror.KeepsUnread"/>.</summary>
internal static class UnreadRecords
{
    /// <summary>Returns the first such offset of each partition that has one.</summary>
    public static async Task<IReadOnlyDictionary<TopicPartition, long>> FindAsync(
        IMetadataStore metadata, Func<CancellationToken, Task<IReadOnlyList<QueueRow>>> listQueues, CancellationToken ct)
    {
        HashSet<TopicId> keeping = [.. (await metadata.ReadLinksAsync(ct)).Mirrors.Where(m => m.KeepsUnread).Select(m => m.Topic)];
        if (keeping.Count == 0)
        {
            return new Dictionary<TopicPartition, long>();
        }
        Dictionary<TopicPartition, long> promoted =
            (await metadata.ReadLinkProgressAsync(null, ct)).Promotions.ToDictionary(p => p.Partition, p => p.Offset);
        IEnumerable<CommittedOffset> starts = (await listQueues(ct)).Select(row => new CommittedOffset(row.Group, row.Partition, row.StartOffset));
        return (await metadata.FindOffsetsAsync(IsKept, ct)).Concat(starts.Where(IsKept))
            .GroupBy(o => o.Partition).ToDictionary(p => p.Key, p => p.Min(o => o.Offset));

        bool IsKept(CommittedOffset o) =>
            keeping.Contains(o.Partition.Topic) && o.Offset >= 0 && o.Offset < promoted.GetValueOrDefault(o.Partition, long.MaxValue);
    }
}

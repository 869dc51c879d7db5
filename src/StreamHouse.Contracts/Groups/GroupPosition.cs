using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>Where a group stands in a partition. All figures of a group's lag come from this type.</summary>
/// <param name="Group">The group.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The group has finished no record from here on. It is negative without a commit.</param>
public readonly record struct GroupPosition(string Group, TopicPartition Partition, long Offset)
{
    /// <summary>The offset in a partition without a commit.</summary>
    public const long NoCommit = -1;

    /// <summary>A queue's unfinished records below <see cref="Offset"/>. Null for a consumer group.</summary>
    public long? Unfinished { get; init; }

    /// <summary>The committed offset. Null if there is none, as in every queue.</summary>
    public long? Committed => Unfinished is null && Offset >= 0 ? Offset : null;

    /// <summary>Lists a consumer group's positions in all partitions of the topics in which it has an offset, or to which it subscribes.</summary>
    public static IEnumerable<GroupPosition> OfConsumers(
        string group, IReadOnlyDictionary<TopicPartition, long> committed, IEnumerable<string> subscribed, ITopicCatalog topics)
    {
        ArgumentNullException.ThrowIfNull(committed);
        ArgumentNullException.ThrowIfNull(topics);
        IEnumerable<TopicDescription?> withOffsets = committed.Keys.Select(partition => partition.Topic).Distinct().Select(id => topics.Find(id));
        return withOffsets.Concat(subscribed.Distinct().Select(name => topics.Find(name))).OfType<TopicDescription>().DistinctBy(topic => topic.Id)
            .SelectMany(topic => Enumerable.Range(0, topic.Partitions).Select(number => new TopicPartition(topic.Id, number)))
            .Select(partition => new GroupPosition(group, partition, committed.GetValueOrDefault(partition, NoCommit)));
    }

    /// <summary>Counts the records that the group has yet to finish. Deleted records do not count.</summary>
    public long LagIn(PartitionStatus log)
    {
        ArgumentNullException.ThrowIfNull(log);
        return log.CountFrom(Offset) + (Unfinished ?? 0);
    }
}

using StreamHouse.Records.Partitioning;

namespace StreamHouse.Client;

/// <summary>A split that has passed the server's checks.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="PartitionsBefore">The number of parents.</param>
/// <param name="Partitioner">The hash of the topic's keys.</param>
/// <param name="SampledKeys">How many recent keys were checked against the partitioner.</param>
/// <param name="MovedKeys">How many of them move to a child.</param>
public sealed record SplitPlanInfo(string Topic, int PartitionsBefore, KeyHash Partitioner, int SampledKeys, int MovedKeys)
{
    /// <summary>The number of partitions after the split.</summary>
    public int Partitions => 2 * PartitionsBefore;

    internal Guid? TopicId { get; init; }
}

/// <summary>A partition that a split has added. A group gets it after it has read the older records of its keys.</summary>
/// <param name="Partition">The child.</param>
/// <param name="Parent">The partition that holds those records.</param>
/// <param name="SplitOffset">The offset that the group must commit in the parent. Null while the split is running.</param>
public sealed record WaitingPartitionInfo(TopicPartition Partition, int Parent, long? SplitOffset);

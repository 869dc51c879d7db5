using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>How many records consumer groups have not read yet, in the partitions where they have committed offsets.</summary>
/// <param name="Records">The lag of all groups together.</param>
/// <param name="SlowestGroup">The group with the largest lag. Null if no group has any.</param>
/// <param name="SlowestRecords">The lag of that group.</param>
public readonly record struct GroupLag(long Records, string? SlowestGroup, long SlowestRecords)
{
    /// <summary>Adds up the lag of all groups.</summary>
    /// <param name="offsets">Committed offsets, sorted by group.</param>
    /// <param name="find">Returns the state of a partition, or null if it does not exist.</param>
    public static GroupLag Of(IEnumerable<CommittedOffset> offsets, Func<TopicPartition, PartitionStatus?> find)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        ArgumentNullException.ThrowIfNull(find);
        GroupLag sum = default;
        string? group = null;
        long ofGroup = 0;
        foreach (CommittedOffset committed in offsets)
        {
            if (committed.Group != group)
            {
                (group, ofGroup) = (committed.Group, 0);
            }
            if (find(committed.Partition) is { } partition)
            {
                long lag = In(partition, committed);
                ofGroup += lag;
                sum = sum with { Records = sum.Records + lag };
            }
            if (ofGroup > sum.SlowestRecords)
            {
                sum = sum with { SlowestGroup = group, SlowestRecords = ofGroup };
            }
        }
        return sum;
    }

    /// <summary>The lag in one partition. Deleted records do not count.</summary>
    internal static long In(PartitionStatus partition, CommittedOffset committed) => partition.CountFrom(committed.Offset);
}

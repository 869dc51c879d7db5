using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary>The lag of a group in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The committed offset, or null.</param>
/// <param name="Earliest">The first offset that can be read.</param>
/// <param name="Latest">The offset after the last record.</param>
/// <param name="Owner">The member that reads the partition, or null.</param>
internal sealed record PartitionLag(TopicPartition Partition, long? Committed, long Earliest, long Latest, ConsumerGroupMember? Owner)
{
    /// <summary>Number of offsets that the group has not read.</summary>
    public long Lag => Math.Max(0, Latest - Math.Max(Committed ?? Earliest, Earliest));

    /// <summary>
    /// Finds the lag in all partitions of the group's topics: those with committed offsets, subscribed ones, and assigned ones. Omits deleted topics.
    /// </summary>
    /// <exception cref="CommandException">The group has no topics.</exception>
    /// <exception cref="StreamHouseException">The group does not exist.</exception>
    public static async Task<List<PartitionLag>> FindAsync(Admin admin, string group, string? topic, CancellationToken ct)
    {
        ConsumerGroupDetails details = await admin.DescribeGroupAsync(group, ct);
        Dictionary<TopicPartition, ConsumerGroupMember> owners = [];
        foreach (ConsumerGroupMember member in details.Members)
        {
            foreach (TopicPartition partition in member.Assigned)
            {
                owners[partition] = member;
            }
        }
        Dictionary<TopicPartition, long> committed = (await admin.FetchGroupOffsetsAsync(group, topic, ct))
            .ToDictionary(offset => new TopicPartition(offset.Topic, offset.Partition), offset => offset.Offset);

        // A group can subscribe to a topic that does not exist, or have offsets in a deleted one. Neither has records to read.
        IEnumerable<string> names = committed.Keys.Concat(owners.Keys).Select(partition => partition.Topic)
            .Concat(details.Members.SelectMany(member => member.Subscribed))
            .Where(name => topic is null || name == topic)
            .Distinct()
            .Order(StringComparer.Ordinal);
        List<PartitionLag> rows = (await admin.LogEnds.ListAsync(names, ct)).ConvertAll(log => new PartitionLag(
            log.Partition, committed.TryGetValue(log.Partition, out long offset) ? offset : null, log.Earliest, log.Latest,
            owners.GetValueOrDefault(log.Partition)));
        return rows.Count > 0 ? rows : throw new CommandException(
            ExitCode.NotFound,
            $"Group {group} has neither partitions nor committed offsets{(topic is null ? "" : $" in {topic}")}.",
            $"See 'streamctl group describe {group}'.");
    }
}

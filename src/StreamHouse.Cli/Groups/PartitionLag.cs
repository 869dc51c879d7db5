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
        List<PartitionLag> rows = [];
        foreach (string name in committed.Keys.Concat(owners.Keys).Select(partition => partition.Topic)
            .Concat(details.Members.SelectMany(member => member.Subscribed))
            .Where(name => topic is null || name == topic)
            .Distinct()
            .Order(StringComparer.Ordinal))
        {
            if (await FindEndsAsync(admin, name, ct) is not ({ } earliest, { } latest))
            {
                continue;
            }
            rows.AddRange(latest.Keys.Order().Select(number => new TopicPartition(name, number)).Select(partition => new PartitionLag(
                partition,
                committed.TryGetValue(partition, out long offset) ? offset : null,
                earliest.GetValueOrDefault(partition.Partition),
                latest[partition.Partition],
                owners.GetValueOrDefault(partition))));
        }
        return rows.Count > 0 ? rows : throw new CommandException(
            ExitCode.NotFound,
            $"Group {group} has neither partitions nor committed offsets{(topic is null ? "" : $" in {topic}")}.",
            $"See 'streamctl group describe {group}'.");
    }

    /// <summary>Returns the first and the next offset of each partition of a topic.</summary>
    private static async Task<(Dictionary<int, long> Earliest, Dictionary<int, long> Latest)> EndsAsync(
        Admin admin, string topic, CancellationToken ct) => (
        (await admin.ListOffsetsAsync(topic, OffsetSpec.Earliest, ct: ct)).ToDictionary(offset => offset.Partition, offset => offset.Offset),
        (await admin.ListOffsetsAsync(topic, OffsetSpec.Latest, ct: ct)).ToDictionary(offset => offset.Partition, offset => offset.Offset));

    // A group can subscribe to a topic that does not exist, or have offsets in a deleted one. Neither has records to read.
    private static async Task<(Dictionary<int, long> Earliest, Dictionary<int, long> Latest)?> FindEndsAsync(
        Admin admin, string topic, CancellationToken ct)
    {
        try
        {
            return await EndsAsync(admin, topic, ct);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            return null;
        }
    }
}

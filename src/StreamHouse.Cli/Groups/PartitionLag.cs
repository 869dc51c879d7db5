using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary>The lag of a group in a partition, as the server has counted it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The committed offset, or null.</param>
/// <param name="Earliest">The first offset that can be read.</param>
/// <param name="Latest">The offset after the last record.</param>
/// <param name="Lag">The records that the group has yet to finish.</param>
/// <param name="Owner">The id of the member that reads the partition, or null.</param>
internal sealed record PartitionLag(TopicPartition Partition, long? Committed, long Earliest, long Latest, long Lag, string? Owner)
{
    /// <inheritdoc cref="LagInPartition.IsPartial"/>
    public bool IsPartial { get; init; }

    /// <inheritdoc cref="LagInPartition.OpenOffset"/>
    public long? OpenOffset { get; init; }

    /// <summary>Finds the lag in all partitions of the group's topics.</summary>
    /// <exception cref="CommandException">The group has no topics.</exception>
    /// <exception cref="StreamHouseException">The group does not exist.</exception>
    public static async Task<List<PartitionLag>> FindAsync(GroupBrowser groups, string group, string? topic, CancellationToken ct) =>
        await groups.ListLagAsync(group, topic, ct) is [_, ..] rows ? rows.ConvertAll(Of) : throw new CommandException(
            ExitCode.NotFound,
            $"Group {group} has neither partitions nor committed offsets{(topic is null ? "" : $" in {topic}")}.",
            $"See 'streamctl group describe {group}'.");

    private static PartitionLag Of(LagInPartition row) => new(
        row.Partition, row.Committed, row.StartOffset, row.EndOffset, row.Lag ?? 0, row.MemberId)
    {
        IsPartial = row.IsPartial || row.Lag is null,
        OpenOffset = row.OpenOffset,
    };
}

using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Groups;

/// <summary>A group and its lag at one moment.</summary>
internal sealed record GroupSample(ConsumerGroupDetails Group, IReadOnlyList<PartitionLag> Partitions);

/// <summary>What happened in a partition between two samples.</summary>
/// <param name="Now">The second sample.</param>
/// <param name="Written">The number of new records.</param>
/// <param name="Committed">The number of records by which the group's offset has advanced.</param>
/// <param name="StandsStill">Whether records waited all the time, but the group committed none.</param>
internal sealed record PartitionTrend(PartitionLag Now, long Written, long Committed, bool StandsStill);

/// <summary>Why a group stands still or falls behind.</summary>
/// <param name="Partitions">What happened in each partition.</param>
/// <param name="Findings">The causes, each with its remedy. Empty if the group keeps up.</param>
internal sealed record GroupDiagnosis(IReadOnlyList<PartitionTrend> Partitions, IReadOnlyList<string> Findings)
{
    /// <summary>Compares two samples.</summary>
    public static GroupDiagnosis Of(GroupSample before, GroupSample after)
    {
        Dictionary<TopicPartition, PartitionLag> earlier = before.Partitions.ToDictionary(p => p.Partition);
        List<PartitionTrend> trends =
            [.. after.Partitions.Where(p => earlier.ContainsKey(p.Partition)).Select(p => Compare(earlier[p.Partition], p))];

        // The coordinator withholds these partitions, so their lag says nothing about the consumers.
        HashSet<TopicPartition> withheld = [.. before.Group.Waiting.Concat(after.Group.Waiting).Select(child => child.Partition)];
        List<PartitionTrend> readable = trends.FindAll(t => !withheld.Contains(t.Now.Partition));
        return new GroupDiagnosis(trends, [.. Explain(before.Group, after.Group, readable), .. after.Group.Waiting.Select(Explain)]);
    }

    private static string Explain(WaitingPartitionInfo child) =>
        $"{child.Partition} comes from a split. To keep the order of its keys, no member gets it until {SplitTexts.OfWait(child)}.";

    private static PartitionTrend Compare(PartitionLag before, PartitionLag now)
    {
        long committed = Math.Max(0, (now.Committed ?? 0) - (before.Committed ?? before.Earliest));
        return new PartitionTrend(now, Math.Max(0, now.Latest - before.Latest), committed, before.Lag > 0 && now.Lag > 0 && committed == 0);
    }

    private static IEnumerable<string> Explain(ConsumerGroupDetails before, ConsumerGroupDetails group, List<PartitionTrend> trends)
    {
        if (group.State is ConsumerGroupState.PreparingRebalance or ConsumerGroupState.CompletingRebalance
            or ConsumerGroupState.Assigning or ConsumerGroupState.Reconciling
            || (group.Members.Count > 0 && group.Generation != before.Generation))
        {
            yield return $"The group rebalances (generation {before.Generation}, then {group.Generation}). If this lasts, a member restarts "
                + "again and again, or needs longer for its records than max.poll.interval.ms. Look at the logs of the consumers.";
            yield break;
        }

        List<PartitionTrend> blocked = trends.FindAll(t => t.StandsStill && t.Now.OpenOffset <= (t.Now.Committed ?? t.Now.Earliest));
        if (blocked.Count > 0 && group.Members.Count > 0)
        {
            yield return $"An open transaction holds the group back in {GroupOutput.Summary([.. blocked.Select(t => t.Now.Partition)])}. "
                + "'streamctl transaction list' shows it.";
            trends = [.. trends.Except(blocked)];
        }

        // A slow member reads its partitions in turn. So it may neglect one while it is busy with the backlog of another.
        HashSet<string?> busy = [.. trends.Where(t => t.Committed > 0 && t.Now.Lag > t.Written).Select(t => t.Now.Owner)];
        ILookup<bool, PartitionTrend> isStuck = trends.ToLookup(t => t.StandsStill && !busy.Contains(t.Now.Owner));
        foreach (IGrouping<string?, PartitionLag> stuck in isStuck[true].Select(t => t.Now).GroupBy(p => p.Owner))
        {
            string where = GroupOutput.Summary([.. stuck.Select(p => p.Partition)]);
            yield return group.Members.FirstOrDefault(member => member.MemberId == stuck.Key) is { } owner
                ? $"Member {owner.MemberId} (client {owner.ClientId} on {owner.ClientHost}) owns {where}, but has committed nothing there. "
                    + "It hangs, fails on the record at the committed offset, or commits rarely. Look at its log."
                : group.Members.Count == 0 ? $"The group has no members, so no consumer reads {where}. Start its consumers."
                : $"No member owns {where}. Check the topics that the consumers subscribe to.";
        }
        List<PartitionTrend> moving = [.. isStuck[false]];
        (long written, long committed) = (moving.Sum(t => t.Written), moving.Sum(t => t.Committed));

        // A healthy group commits in steps. But by the second sample it has committed everything written before the first.
        if (written > committed && moving.FindAll(t => t.Now.Lag > t.Written) is { Count: > 0 } behind)
        {
            yield return $"The lag grows, because the consumers are too slow: {Plural.Of(written, "record")} arrived while they committed "
                + $"{Plural.Of(committed, "record")}. {Advise(group, trends, behind.MaxBy(t => t.Written)!)}";
        }
    }

    private static string Advise(ConsumerGroupDetails group, List<PartitionTrend> trends, PartitionTrend busiest)
    {
        List<PartitionTrend> topic = trends.FindAll(t => t.Now.Partition.Topic == busiest.Now.Partition.Topic);
        return topic.Count > 1 && busiest.Written > 0.8 * topic.Sum(t => t.Written)
            ? $"Most records go to {busiest.Now.Partition}, which only one member can read. Spread the keys of the producers."
            : group.Members.Count < topic.Count
            ? $"The group has {Plural.Of(group.Members.Count, "member")} for {Plural.Of(topic.Count, "partition")}. Add consumers."
            : "Each partition has its own member. Add partitions and consumers, or make the consumers faster.";
    }
}

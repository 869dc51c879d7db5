using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Client;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Says what a promoted mirror lacks although its records are complete. A row stores its warnings as lines.</summary>
internal static class Warnings
{
    private const int NamesMax = 10;
    private const string Skips = "A group that writes to one of them skips input whose output is missing here.";

    public static string? Join(IEnumerable<string?> warnings) =>
        string.Join('\n', warnings.OfType<string>().Select(Follower.Shorten)) is { Length: > 0 } lines ? lines : null;

    public static string[] Split(string? lines) => lines?.Split('\n') ?? [];

    /// <summary>Lists the first items in order, and counts the others.</summary>
    public static string List(IEnumerable<string> items)
    {
        List<string> all = [.. items.Distinct().Order(StringComparer.Ordinal)];
        return string.Join(", ", all.Take(NamesMax)) + (all.Count > NamesMax ? $" and {all.Count - NamesMax} more" : "");
    }

    /// <summary>Returns the warnings about the groups of each mirror.</summary>
    /// <param name="groups">The groups of the source.</param>
    /// <param name="targets">The mirrors that they were read for.</param>
    /// <param name="mirrors">All mirrors of the link, by their sources.</param>
    /// <param name="topics">All topics of the source.</param>
    /// <param name="lacking">The mirrors that lack records, and that the offsets do not wait for.</param>
    /// <param name="lost">Those of the <see cref="StoredMirror.PassedTopics"/> that no mirror watches any more.</param>
    public static Dictionary<TopicId, string?> OfGroups(
        SourceGroups groups, List<StoredMirror> targets, ILookup<string, StoredMirror> mirrors, HashSet<string> topics, List<string> lacking,
        HashSet<string> lost)
    {
        // Kafka Streams names these after its group, and commits no offset for a changelog.
        string[] state =
            [.. topics.Where(t => t.EndsWith("-changelog", StringComparison.Ordinal) || t.EndsWith("-repartition", StringComparison.Ordinal))];
        Dictionary<string, string[]> used = groups.Topics.ToDictionary(
            g => g.Key, g => g.Value.Union(state.Where(t => t.StartsWith($"{g.Key}-", StringComparison.Ordinal))).ToArray());
        Dictionary<string, string[]> unchosen =
            groups.Topics.ToDictionary(g => g.Key, g => Array.FindAll(g.Value, topic => LeavesOut(topic, g.Key)));
        ILookup<TopicId, string> readers = groups.Offsets.Where(o => o.Offset >= 0).DistinctBy(o => (o.Partition.Topic, o.Group))
            .ToLookup(o => o.Partition.Topic, o => o.Group[groups.Prefix.Length..]);
        return targets.ToDictionary(m => m.Topic, m => Join(
        [
            lacking.Count > 0 && readers.Contains(m.Topic)
                ? $"Group offsets have not waited for mirrors that lag or have stopped: {List(lacking)}. {Skips} "
                    + $"Let them catch up, or move such a group back. The groups are: {List(readers[m.Topic])}."
                : null,
            PassedTopics.Of(m).Where(lost.Contains).ToList() is [_, ..] gone && readers.Contains(m.Topic)
                ? $"Group offsets have passed topics that are no longer mirrored: {List(gone)}. {Skips} "
                    + $"Mirror them again, or move such a group back. The groups are: {List(readers[m.Topic])}."
                : null,
            Describe(
                "Groups use topics that have no mirror, so their state or their other input is missing here",
                [.. readers[m.Topic].SelectMany(group => used[group].Where(t => IsMissing(t, m)), (group, topic) => $"{topic} of {group}")]),
            Describe(
                "Groups also read mirrors whose pattern leaves them out, so they lack their offsets there",
                [.. readers[m.Topic].SelectMany(group => unchosen[group], (group, topic) => $"{topic} of {group}")]),
            Describe(
                "These groups of the source do not follow",
                [.. groups.LeftOut.Where(g => groups.Chooses(m, g.Group)).Select(g => $"{g.Group} ({g.Reason})")]),
        ]));

        // A topic that was promoted before the mirror's failback has stood still since then, or has become a mirror itself.
        // The branch of a reset has the groups' former offsets, but no group reads it.
        bool IsMissing(string topic, StoredMirror mirror) => !IsBranchOfMirror(topic)
            && mirrors[topic].All(m => m.IsRetired && m.Generation < mirror.Generation);

        bool IsBranchOfMirror(string topic) => MirrorRestarts.FindStem(topic) is { } stem && mirrors.Contains(stem);

        bool LeavesOut(string topic, string group) =>
            mirrors.Contains(topic) && mirrors[topic].All(m => m.Phase != MirrorPhase.Promoted && !groups.WouldChoose(m, group));
    }

    /// <summary>Returns null without items.</summary>
    public static string? Describe(string finding, string[] items) => items.Length == 0 ? null : $"{finding}: {List(items)}.";

    /// <summary>Says how many records each copied queue delivers after a promotion. The source may have finished some of them.</summary>
    public static string[] OfQueues(IEnumerable<QueueRow> copied, List<MirrorPartitionInfo> partitions)
    {
        return Split(Join([Describe(
            "Queues deliver all records from their oldest unfinished ones on. Any of these that the source has finished run again",
            [
                .. copied.Where(row => DistanceOf(row) > 0)
                    .GroupBy(row => row.Group, (group, rows) => $"{rows.Sum(DistanceOf)} for {GroupName.WithoutPrefix(group)}"),
            ])]));

        long DistanceOf(QueueRow row) => Math.Max(0, (partitions.ElementAtOrDefault(row.Partition.Partition)?.Offset ?? 0) - row.StartOffset);
    }
}

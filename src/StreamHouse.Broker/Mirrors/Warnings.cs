using StreamHouse.Broker.Following;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>Says what a promoted mirror lacks although its records are complete. A row stores its warnings as lines.</summary>
internal static class Warnings
{
    private const int NamesMax = 10;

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
    /// <param name="mirrored">The source's topics that have a mirror.</param>
    /// <param name="topics">All topics of the source.</param>
    /// <param name="lacking">The mirrors that lack records, and that the offsets do not wait for.</param>
    public static Dictionary<TopicId, string?> OfGroups(
        SourceGroups groups, List<StoredMirror> targets, HashSet<string> mirrored, IEnumerable<string> topics, List<string> lacking)
    {
        // Kafka Streams names these after its group, and commits no offset for a changelog.
        string[] state =
        [
            .. topics.Where(t => !mirrored.Contains(t)
                && (t.EndsWith("-changelog", StringComparison.Ordinal) || t.EndsWith("-repartition", StringComparison.Ordinal))),
        ];
        Dictionary<string, string[]> missing = groups.Topics.ToDictionary(
            g => g.Key,
            g => g.Value.Where(t => !mirrored.Contains(t)).Union(state.Where(t => t.StartsWith($"{g.Key}-", StringComparison.Ordinal))).ToArray());
        ILookup<TopicId, string> readers = groups.Offsets.Where(o => o.Offset >= 0).DistinctBy(o => (o.Partition.Topic, o.Group))
            .ToLookup(o => o.Partition.Topic, o => o.Group[groups.Prefix.Length..]);
        return targets.ToDictionary(m => m.Topic, m => Join(
        [
            lacking.Count > 0 && readers.Contains(m.Topic)
                ? $"Group offsets have not waited for mirrors that have stopped: {List(lacking)}. A group that writes to one of them skips input "
                    + $"whose output is missing here. Let them catch up, or move such a group back. The groups are: {List(readers[m.Topic])}."
                : null,
            Describe(
                "Groups use topics that have no mirror, so their state or their other input is missing here",
                [.. readers[m.Topic].SelectMany(group => missing[group], (group, topic) => $"{topic} of {group}")]),
            Describe(
                "These groups of the source do not follow",
                [.. groups.LeftOut.Where(g => groups.Chooses(m, g.Group)).Select(g => $"{g.Group} ({g.Reason})")]),
        ]));
    }

    /// <summary>Returns null without items.</summary>
    public static string? Describe(string finding, string[] items) => items.Length == 0 ? null : $"{finding}: {List(items)}.";
}

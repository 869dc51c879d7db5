using StreamHouse.Records.Partitioning;

namespace StreamHouse.Contracts.Topics;

/// <summary>The rules of a split that the engine checks first, and the metadata again.</summary>
internal static class SplitRules
{
    /// <summary>Returns why a topic cannot be split, as sentences. Null if it can.</summary>
    public static string? FindObstacle(TopicDescription topic, KeyHash? partitioner, bool isMirror) =>
        topic.Config.Merge != MergeKind.None ? "It is active-active, and all regions must keep a key in the same partition."
        : topic.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact)
            ? "It is compacted. A parent would keep a key's old value, which returns when the child's tombstone expires."
        : isMirror ? "It is a mirror. Split its source, and it follows."
        : topic.Config.IsSealed ? "It is sealed."
        : topic.Splits is { IsSplitting: true } running ? $"A split is running: {running.Closed} of its new partitions are still closed."
        : topic.Splits is { } earlier && partitioner is { } named && named != earlier.Partitioner
            ? $"Its earlier split used {earlier.Partitioner.Name()}, not {named.Name()}."
        : topic.Splits is { } last && last.Children[^1].Child != topic.Partitions - 1 ? "A rebuild has added partitions since its last split."
        : null;

    public static BrokerException Refusal(TopicDescription topic, string obstacle) =>
        new(BrokerErrorCode.InvalidPartitions, $"Topic '{topic.Name}' cannot be split. {obstacle}");

    public static BrokerException RefuseGrowth() => new(
        BrokerErrorCode.InvalidPartitions,
        "The topic was split, so only another split can add partitions. Others would break the order of its keys.");
}

using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Services.Routing;

/// <summary>What a split means for a server that chooses the partitions of records.</summary>
internal static class SplitPlacement
{
    // This server can learn that a child is open before the child's leader does.
    private static readonly TimeSpan LearningTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns the hash that places the topic's keys.</summary>
    public static KeyHash PartitionerOf(TopicDescription topic) => topic.Splits?.Partitioner ?? topic.Config.Partitioner;

    /// <summary>Whether a partition is a child whose leader may still refuse records.</summary>
    public static bool MayBeClosed(TopicDescription topic, int partition, DateTimeOffset now) =>
        topic.Splits?.Of(partition) is { } child && (child.OpenedAt is not { } opened || now - opened < LearningTime);
}

using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Merging;

/// <summary>Chooses the merged objects for a cheaper storage class. Such classes charge for a minimum size, and for at least 30 days.</summary>
internal static class ColdObjects
{
    private const long BytesMin = 1 << 20;
    private const long AgeMinMs = 60L * 24 * 60 * 60 * 1000;

    /// <summary>Whether an object will stay long enough.</summary>
    /// <param name="level">The level of its slices.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="topics">The settings of its slices' topics.</param>
    public static bool Includes(MergeLevel level, long bytes, IEnumerable<TopicConfig> topics) =>
        level == MergeLevel.Last && bytes >= BytesMin && topics.All(KeepsRecords);

    private static bool KeepsRecords(TopicConfig topic) =>
        !topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact) && RetentionPolicy.BytesMax(topic) < 0
        && RetentionPolicy.AgeMax(topic) is < 0 or >= AgeMinMs;
}

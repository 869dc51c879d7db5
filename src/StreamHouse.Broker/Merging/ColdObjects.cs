using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Merging;

/// <summary>Chooses the merged objects for a cheaper storage class. Such classes charge for a minimum size, and for a minimum time.</summary>
internal static class ColdObjects
{
    private const long BytesMin = 1 << 20;

    /// <summary>Whether an object will stay long enough.</summary>
    /// <param name="level">The level of its slices.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="topics">The settings of its slices' topics.</param>
    /// <param name="chargeMin">The class's minimum time. Records must stay twice as long, because they can be old when they are merged.</param>
    public static bool Includes(MergeLevel level, long bytes, IEnumerable<TopicConfig> topics, TimeSpan chargeMin) =>
        level == MergeLevel.Last && bytes >= BytesMin && topics.All(topic => KeepsRecords(topic, 2 * chargeMin));

    /// <summary>Whether the store has such a class, and a topic's records should reach it.</summary>
    public static bool Awaits(TopicConfig topic, TimeSpan chargeMin) => chargeMin > TimeSpan.Zero && KeepsRecords(topic, 2 * chargeMin);

    private static bool KeepsRecords(TopicConfig topic, TimeSpan time)
    {
        long ageMaxMs = RetentionPolicy.AgeMax(topic);
        bool isLongEnough = ageMaxMs < 0 || ageMaxMs >= time.TotalMilliseconds;
        return isLongEnough && !topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact) && RetentionPolicy.BytesMax(topic) < 0;
    }
}

using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// Computes a partition's log start from its retention settings. Removes whole slices, oldest first, up to the first that must stay.
/// </summary>
internal static class RetentionPolicy
{
    /// <summary>
    /// The age in milliseconds above which records expire; negative if they never do. Only topics with <c>cleanup.policy</c> delete have a limit.
    /// </summary>
    public static long AgeMax(TopicConfig config) => config.CleanupPolicy.HasFlag(CleanupPolicy.Delete) ? config.RetentionMs : -1;

    /// <summary>The size in bytes above which the oldest records expire; negative if there is no limit.</summary>
    public static long BytesMax(TopicConfig config) => config.CleanupPolicy.HasFlag(CleanupPolicy.Delete) ? config.RetentionBytes : -1;

    /// <summary>The new log start, from <paramref name="logStart"/> to <paramref name="highWatermark"/>.</summary>
    /// <param name="segments">
    /// The partition's slices that end above the log start, in offset order. A size limit needs all of them; an age limit alone needs only the first
    /// ones.
    /// </param>
    /// <param name="config">The topic's settings.</param>
    /// <param name="now">Current time, compared with the records' timestamps.</param>
    /// <param name="logStart">The current log start.</param>
    /// <param name="highWatermark">Readers see offsets below it.</param>
    public static long LogStart(
        IReadOnlyList<SegmentRow> segments, TopicConfig config, DateTimeOffset now, long logStart, long highWatermark,
        QueuedRecords? scheduled = null)
    {
        long excess = Excess(segments, config);
        long start = logStart;
        for (int i = 0; i < segments.Count; i++)
        {
            SegmentRow segment = segments[i];

            // Like Kafka: remove a slice only if the remaining size is still at least the limit.
            bool tooMuch = excess >= segment.Length;
            if (segment.EndOffset > highWatermark || !(tooMuch || IsExpired(segment, config, now, scheduled?.ExtraAgeOf(segment) ?? 0)))
            {
                break;
            }
            excess -= segment.Length;
            start = Math.Max(start, segment.EndOffset);
        }
        return start;
    }

    /// <summary>
    /// Whether all records of a slice are older than <c>retention.ms</c>, both by their timestamps and by their commit. So a replayed or imported
    /// record lives for the whole retention. A timestamp in the future does not count, because one bad record would keep all later ones forever.
    /// </summary>
    public static bool IsExpired(SegmentRow segment, TopicConfig config, DateTimeOffset now, long extraAgeMs = 0)
    {
        long nowMs = now.ToUnixTimeMilliseconds();
        long committed = segment.CommittedAt.ToUnixTimeMilliseconds();
        bool timestampCounts = segment.MaxTimestamp <= nowMs || extraAgeMs > 0;
        long written = timestampCounts ? Math.Max(segment.MaxTimestamp, committed) : committed;
        long ageMax = AgeMax(config);
        return ageMax >= 0 && nowMs - written - extraAgeMs > ageMax;
    }

    private static long Excess(IReadOnlyList<SegmentRow> segments, TopicConfig config)
    {
        long bytesMax = BytesMax(config);
        if (bytesMax < 0)
        {
            return -1;
        }
        long bytes = 0;
        for (int i = 0; i < segments.Count; i++)
        {
            bytes += segments[i].Length;
        }
        return bytes - bytesMax;
    }
}

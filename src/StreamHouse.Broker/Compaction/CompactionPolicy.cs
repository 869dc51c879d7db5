using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Compaction;

/// <summary>Computes when a partition needs a pass, if no records arrive. Times are ms since 1970. <see cref="long.MaxValue"/> means never.</summary>
internal static class CompactionPolicy
{
    /// <summary>When the cleanable records must be compacted.</summary>
    public static long DirtyDueAt(CompactionState state, TopicConfig config, CompactionOptions options)
    {
        long overdue = Math.Min(
            After(state.DirtyWrittenAtMs, config.MaxCompactionLagMs),
            options.DirtyAgeMax == TimeSpan.MaxValue ? long.MaxValue : After(state.DirtyCommittedAtMs, (long)options.DirtyAgeMax.TotalMilliseconds));
        if (state.DirtyBytes <= config.MinCleanableDirtyRatio * (state.DirtyBytes + state.CleanBytes))
        {
            return overdue;
        }

        // A pass costs requests even if it removes little. Kafka waits too: it never compacts its active segment.
        return state.DirtyBytes >= options.DirtyBytesMin
            ? state.NowMs
            : Math.Min(overdue, After(state.DirtyCommittedAtMs, Math.Min(config.SegmentMs, (long)options.DirtyWaitMax.TotalMilliseconds)));
    }

    /// <summary>When tombstones expire that were first compacted at <paramref name="sinceMs"/>.</summary>
    public static long TombstonesDueAt(long? sinceMs, TopicConfig config) => After(sinceMs, config.DeleteRetentionMs);

    /// <summary>When the state must be read again.</summary>
    public static long NextCheckAt(CompactionState state, TopicConfig config, CompactionOptions options) => Math.Min(
        Math.Min(DirtyDueAt(state, config, options), TombstonesDueAt(state.TombstonesSinceMs, config)),
        After(state.YoungWrittenAtMs, config.MinCompactionLagMs));

    private static long After(long? timeMs, long delayMs) => timeMs is { } time && time <= long.MaxValue - delayMs ? time + delayMs : long.MaxValue;
}

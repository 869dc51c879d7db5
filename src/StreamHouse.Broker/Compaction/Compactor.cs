using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>
/// Decides when to compact the partitions that this process leads, and runs one pass at a time. A partition without new records costs no query until
/// its next deadline. See docs/internals/decisions/0021.
/// </summary>
internal sealed class Compactor(LedPartitions led, CompactionServices services) : IAsyncDisposable
{
    /// <summary>
    /// After repeated failures, a partition skips up to this many rounds. Otherwise the compactor would read a damaged slice all day.
    /// </summary>
    private const int SkippedRoundsMax = 64;

    private readonly CancellationTokenSource _stop = new();
    private readonly TrustedClock _clock = TrustedClock.Of(services.Ports.Clock);
    private readonly ILogger _logger = services.Ports.Loggers.CreateLogger<Compactor>();
    private Dictionary<PartitionWriter, Watched> _partitions = [];
    private Task _loop = Task.CompletedTask;

    /// <summary>Starts to compact in the background.</summary>
    public void Start(BackgroundLoops loops) =>
        _loop = loops.RepeatAsync(BackgroundLoop.Compaction, () => services.Options.Interval, RunAsync, _stop.Token);

    /// <summary>Runs one pass on each partition that needs it. Repeats while a partition has more keys than fit in one pass.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        bool hasMore = true;
        for (bool isFirst = true; hasMore; isFirst = false)
        {
            hasMore = false;
            _partitions = led.Visible.Where(w => w.IsOpen && !w.Config.IsCleanupPaused && w.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
                .ToDictionary(w => w, w => _partitions.GetValueOrDefault(w) ?? new Watched(w));
            foreach (Watched partition in _partitions.Values.OrderBy(p => p.Writer.Partition, TopicPartition.KeyOrder))
            {
                if (partition.RoundsToSkip == 0)
                {
                    hasMore |= await TryCompactAsync(partition, ct);
                }
                else if (isFirst)
                {
                    partition.RoundsToSkip--;
                }
            }
        }
    }

    /// <summary>Cancels the current pass and waits for its end.</summary>
    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _loop;
        _stop.Dispose();
    }

    // The failure of one partition does not stop the others. Without metadata, none can be compacted.
    private async Task<bool> TryCompactAsync(Watched partition, CancellationToken ct)
    {
        try
        {
            bool hasMore = await CompactAsync(partition, ct);
            partition.Backoff = 0;
            return hasMore;
        }
        catch (SpillException e)
        {
            Log.CannotSpill(_logger, partition.Writer.Topic, partition.Writer.Partition.Partition, e.Message);
            partition.SpillsFrom = partition.Goal;
            return true;
        }
        catch (Exception e) when (e is (IOException and not MetadataUnavailableException) or RecordFormatException)
        {
            services.Ports.Metrics.CompactionFailed();
            Log.Failed(_logger, partition.Writer.Topic, partition.Writer.Partition.Partition, e.Message);
            partition.RoundsToSkip = partition.Backoff;
            partition.Backoff = Math.Clamp(2 * partition.Backoff, 1, SkippedRoundsMax);
            return false;
        }
    }

    // Returns true if the partition needs another pass at once.
    private async Task<bool> CompactAsync(Watched partition, CancellationToken ct)
    {
        PartitionWriter writer = partition.Writer;
        TopicConfig config = writer.Config;
        long end = writer.Describe().TieredEndOffset;

        // With a wrong clock, tombstones would expire too early.
        if (_clock.ReadForExpiry() is null || end == 0 || !writer.IsOpen || config.IsCleanupPaused || !config.CleanupPolicy.HasFlag(CleanupPolicy.Compact)
            || (partition.Idle is { } idle && idle.End == end && idle.Config.Equals(config) && MsSince(idle.CheckedAt) < idle.WaitMs))
        {
            return false;
        }
        partition.Idle = null;
        IMetadataStore metadata = services.Ports.Metadata;
        long stable = await metadata.ReadStableOffsetAsync(writer.Partition, ct);

        // The metadata may have a slice whose commit is not confirmed yet. Readers cannot see its records, so they must not replace any.
        if (await ReadStateAsync(writer.Partition, Math.Min(stable, end), config.MinCompactionLagMs, ct) is not (CompactionState state, long leadMs))
        {
            return false;
        }
        state = state with { EndOffset = Math.Min(state.EndOffset, end) };
        bool isDirtyDue = state.DirtyBytes > 0
            && (state.CompactedOffset < partition.Goal || CompactionPolicy.DirtyDueAt(state, config, services.Options) <= state.NowMs);

        // Tombstones that wait for other regions stay due. Another pass helps only when the fence has moved, or when more of them are due.
        long fence = writer.Merges.TombstoneFence;
        bool isFenced = fence != long.MaxValue && partition.LastPass is { } last && last.Fence == fence && MsSince(last.At) < config.DeleteRetentionMs;
        if (!isDirtyDue && (isFenced || CompactionPolicy.TombstonesDueAt(state.TombstonesSinceMs, config) > state.NowMs))
        {
            partition.Idle = (end, config, _clock.GetTimestamp(), CompactionPolicy.NextCheckAt(state, config, services.Options) - state.NowMs);
            return false;
        }
        if (isDirtyDue && state.CompactedOffset >= partition.Goal)
        {
            partition.Goal = state.CleanableEnd;
        }
        using CompactionPass pass = new(writer, config, isDirtyDue ? state : state with { CleanableEnd = state.CompactedOffset }, services)
        {
            StampLeadMs = leadMs,
            Scratch = state.CompactedOffset >= partition.SpillsFrom ? services.Ports.Scratch : null,
        };
        if (await pass.RunAsync(ct) is not { } compacted)
        {
            return false;
        }
        partition.LastPass = (fence, _clock.GetTimestamp());
        services.Ports.Metrics.CompactionPassed();
        Log.Compacted(_logger, writer.Topic, writer.Partition.Partition, compacted, pass.Keys);
        return isDirtyDue && compacted < Math.Min(partition.Goal, state.CleanableEnd);
    }

    // The store's clock is only one clock. If others disagree, the state gets the earlier time. The later one leads it by the returned number.
    private async Task<(CompactionState? State, long LeadMs)> ReadStateAsync(TopicPartition partition, long stable, long lagMs, CancellationToken ct)
    {
        IMetadataStore metadata = services.Ports.Metadata;
        if (await metadata.ReadCompactionStateAsync(partition, stable, lagMs, ct) is not { } state)
        {
            return default;
        }
        (DateTimeOffset earlier, DateTimeOffset later) = _clock.Bound(DateTimeOffset.FromUnixTimeMilliseconds(state.NowMs));
        long nowMs = earlier.ToUnixTimeMilliseconds(), aheadMs = state.NowMs - nowMs;
        CompactionState? bounded = aheadMs == 0 || lagMs == 0 ? state
            : await metadata.ReadCompactionStateAsync(partition, stable, Math.Min(lagMs, long.MaxValue - aheadMs) + aheadMs, ct);
        return (bounded is null ? null : bounded with { NowMs = nowMs }, later.ToUnixTimeMilliseconds() - nowMs);
    }

    private double MsSince(long timestamp) => _clock.GetElapsedTime(timestamp).TotalMilliseconds;

    /// <summary>The compactor's state for a partition that this process leads.</summary>
    private sealed class Watched(PartitionWriter writer)
    {
        public PartitionWriter Writer => writer;

        /// <summary>Passes continue up to this offset, regardless of the dirty ratio.</summary>
        public long Goal { get; set; }

        /// <summary>After a failed spill, passes use only memory up to this offset. Otherwise each of them would try the same spill first.</summary>
        public long SpillsFrom { get; set; }

        /// <summary>The last check that found nothing to do, and how long its result holds.</summary>
        public (long End, TopicConfig Config, long CheckedAt, long WaitMs)? Idle { get; set; }

        /// <summary>The fence of tombstones in the last complete pass, and when that pass ended.</summary>
        public (long Fence, long At)? LastPass { get; set; }

        public int RoundsToSkip { get; set; }

        /// <summary>The rounds to skip after the next failure.</summary>
        public int Backoff { get; set; }
    }
}

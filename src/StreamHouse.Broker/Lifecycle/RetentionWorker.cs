using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Applies retention to the partitions that this process leads, and removes manifest rows below the log start.</summary>
public sealed class RetentionWorker
{
    private const int SegmentPageRows = 1000;
    private const int PartitionsPerQuery = 256;

    // Fewer partitions gain little from a shared query.
    private const int SharedQueryMin = 4;

    private readonly ILogDirectory _logs;
    private readonly IManifestStore _manifest;
    private readonly LifecycleOptions _options;
    private readonly TrustedClock _clock;
    private readonly BrokerMetrics _metrics;
    private readonly ILogger<RetentionWorker> _logger;
    private IReadOnlyDictionary<TopicPartition, long>? _kept;
    private QueuedRecords? _queued;
    private (long Records, int Partitions, LedPartition Last, long To)? _retired;
    private bool _hasWarned;

    /// <summary>Creates the worker. <see cref="RunOnceAsync"/> runs it.</summary>
    public RetentionWorker(
        ILogDirectory logs, IManifestStore manifest, LifecycleOptions options, TimeProvider clock, BrokerMetrics metrics,
        ILogger<RetentionWorker> logger)
    {
        _logs = logs;
        _manifest = manifest;
        _options = options;
        _clock = TrustedClock.Of(clock);
        _metrics = metrics;
        _logger = logger;
    }

    /// <summary>Whether this process prunes. In a fleet, one process does that for all.</summary>
    public Func<CancellationToken, Task<bool>> MayPrune { get; init; } = static _ => Task.FromResult(true);

    /// <summary>Finds the offsets that log starts must not pass. A pass calls it once, if something has expired.</summary>
    public Func<CancellationToken, Task<IReadOnlyDictionary<TopicPartition, long>>>? FindKept { get; init; }

    /// <summary>The queues, whose scheduled records live longer.</summary>
    internal QueueRows? Queues { get; init; }

    /// <summary>Gives the unfinished records of queues their letters, before the log start passes them.</summary>
    internal QueuedExpiry? ExpireQueued { get; init; }

    /// <summary>Runs one pass over all led partitions, then prunes the manifest.</summary>
    public async Task RunOnceAsync(CancellationToken ct)
    {
        DateTimeOffset now = ReadClock();
        (_kept, _queued, _retired) = (null, null, null);
        try
        {
            foreach (LedPartition[] some in _logs.LedPartitions.Where(MayLoseRecords).Chunk(PartitionsPerQuery))
            {
                HashSet<TopicPartition> young = await FindYoungAsync(some, now, ct);
                foreach (LedPartition partition in some.Where(p => !young.Contains(p.Partition)))
                {
                    await RetireAsync(partition, now, ct);
                }
            }
        }
        finally
        {
            if (_retired is var (records, partitions, last, to))
            {
                Log.Retired(_logger, records, partitions, last.Topic, last.Partition.Partition, last.LogStart, to);
            }
        }
        if (await MayPrune(ct))
        {
            await PruneAsync(ct);
        }
    }

    /// <summary>Prunes the manifest. It may run beside a pass.</summary>
    internal async Task PruneAsync(CancellationToken ct)
    {
        for (int batch = 0; batch < _options.PruneBatchesMax; batch++)
        {
            int removed = await _manifest.PruneAsync(_options.PruneRowsMax, ct);
            _metrics.SegmentsPruned(removed);
            if (removed < _options.PruneRowsMax)
            {
                break;
            }
        }
    }

    /// <summary>The time that records are compared with. While the wall clock jumps, a time at which no record has expired.</summary>
    private DateTimeOffset ReadClock()
    {
        DateTimeOffset? now = _clock.ReadForExpiry();
        (bool wasSteady, TimeSpan jump) = (!_hasWarned, _clock.Jump);
        bool isSteady = jump == TimeSpan.Zero;
        _hasWarned = !isSteady;
        if (wasSteady && !isSteady)
        {
            Log.WallClockJumped(_logger, jump, WallClockWatch.SettleTime);
        }
        else if (!wasSteady && isSteady)
        {
            Log.WallClockSteady(_logger);
        }
        return now ?? DateTimeOffset.MinValue;
    }

    private static bool MayLoseRecords(LedPartition partition) => partition.LogStart < partition.HighWatermark && !partition.Config.IsCleanupPaused;

    /// <summary>Finds with one query the partitions that have only an age limit, and whose oldest slice stays.</summary>
    private async Task<HashSet<TopicPartition>> FindYoungAsync(LedPartition[] partitions, DateTimeOffset now, CancellationToken ct)
    {
        Dictionary<TopicPartition, LedPartition> byAge = partitions
            .Where(p => RetentionPolicy.BytesMax(p.Config) < 0 && RetentionPolicy.AgeMax(p.Config) >= 0).ToDictionary(p => p.Partition);
        if (byAge.Count < SharedQueryMin)
        {
            return [];
        }
        IReadOnlyList<SegmentRow> oldest = await _manifest.ListSegmentPagesAsync(
            [.. byAge.Values.Select(p => new PageStart(p.Partition, p.LogStart))], limit: 1, ct);
        return [.. oldest.Where(row => !RetentionPolicy.IsExpired(row, byAge[row.Partition].Config, now)).Select(row => row.Partition)];
    }

    private async Task RetireAsync(LedPartition partition, DateTimeOffset now, CancellationToken ct)
    {
        TopicConfig config = partition.Config;
        if (RetentionPolicy.BytesMax(config) >= 0)
        {
            await AdvanceAsync(partition, partition.LogStart, await ListAllAsync(partition, ct), now, ct);
        }
        else if (RetentionPolicy.AgeMax(config) >= 0)
        {
            await ExpireAsync(partition, now, ct);
        }
    }

    // Moves the log start page by page. After a long stop, or with a short new limit, millions of slices may have expired.
    private async Task ExpireAsync(LedPartition partition, DateTimeOffset now, CancellationToken ct)
    {
        // The first slice usually stays, so read one row first.
        IReadOnlyList<SegmentRow> page = await _manifest.ListSegmentsAsync(partition.Partition, partition.LogStart, 1, ct);
        long? start = partition.LogStart;
        while (start is { } from && page.Count > 0 && RetentionPolicy.IsExpired(page[^1], partition.Config, now))
        {
            page = await _manifest.ListSegmentsAsync(partition.Partition, from, SegmentPageRows, ct);
            start = await AdvanceAsync(partition, from, page, now, ct);
        }
    }

    private async Task<List<SegmentRow>> ListAllAsync(LedPartition partition, CancellationToken ct)
    {
        List<SegmentRow> segments = [];
        long from = partition.LogStart;
        while (true)
        {
            IReadOnlyList<SegmentRow> page = await _manifest.ListSegmentsAsync(partition.Partition, from, SegmentPageRows, ct);

            // A merge may have replaced the last rows of the previous page. Their bytes must not count twice.
            while (page.Count > 0 && segments.Count > 0 && segments[^1].EndOffset > page[0].BaseOffset)
            {
                segments.RemoveAt(segments.Count - 1);
            }
            segments.AddRange(page);
            if (page.Count < SegmentPageRows)
            {
                return segments;
            }
            from = page[^1].EndOffset;
        }
    }

    // Returns the new log start. Null if nothing expires any more, or if another process leads the partition now and applies its retention.
    private async Task<long?> AdvanceAsync(
        LedPartition partition, long start, IReadOnlyList<SegmentRow> segments, DateTimeOffset now, CancellationToken ct)
    {
        long wanted = RetentionPolicy.LogStart(segments, partition.Config, now, start, partition.HighWatermark);
        if (wanted > start && Queues is not null)
        {
            _queued ??= await QueuedRecords.FindAsync(Queues, ct);
            wanted = RetentionPolicy.LogStart(segments, partition.Config, now, start, partition.HighWatermark, _queued);
        }
        if (wanted > start && FindKept is not null && (_kept ??= await FindKept(ct)).TryGetValue(partition.Partition, out long kept))
        {
            wanted = Math.Min(wanted, kept);
        }
        long needed = long.MaxValue;
        if (wanted > start && _queued is not null && ExpireQueued is not null)
        {
            foreach (string group in _queued.GroupsWithLetters(partition.Partition, wanted))
            {
                // All groups get the same offset, so that one that is stuck does not delay the letters of the others.
                needed = Math.Min(needed, await ExpireQueued(group, partition.Partition, wanted));
            }
        }
        wanted = Math.Min(wanted, needed);
        if (wanted <= start
            || await _manifest.AdvanceLogStartAsync(partition.Partition, partition.Holder, partition.Epoch, wanted, ct) is not { } inForce)
        {
            return null;
        }
        Log.LogStartAdvanced(_logger, partition.Topic, partition.Partition.Partition, start, inForce);
        long removed = Math.Max(0, inForce - start);
        int partitions = (_retired?.Partitions ?? 0) + (_retired?.Last.Partition == partition.Partition ? 0 : 1);
        _retired = ((_retired?.Records ?? 0) + removed, partitions, partition, inForce);
        _metrics.RecordsExpired(removed);
        _logs.LogStartAdvanced(partition.Partition, inForce);
        return inForce;
    }
}

using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Fills the <see cref="LagHistory"/>. Each process samples all groups, so that it can show any of them. See ADR 0027.</summary>
internal sealed class LagSampler(LagReader reader, MetricsOptions options, TimeProvider clock)
{
    /// <summary>The most offsets that the sampler reads in an interval, on average. With more, it skips intervals.</summary>
    private const int OffsetsPerInterval = 5000;

    /// <summary>So many partitions without a commit cost as much as one offset, because nothing is read for them.</summary>
    private const int UncommittedPerOffset = 20;

    /// <summary>The intervals for which a sample stands in for later ones that fail, as they do while the metadata elects a leader.</summary>
    private const int FreshIntervals = 4;

    private volatile List<MeasuredLag> _measured = [];
    private volatile List<MeasuredLag> _withoutCommit = [];
    private volatile Ranking? _whole;
    private Dictionary<TopicPartition, PartitionStatus> _logs = [];
    private int _skips;

    public LagHistory History { get; } = new(options.SeriesMax);

    /// <summary>The groups that lag in any partition, whoever leads it. Null if the last sample is old, or if the sampler skips intervals.</summary>
    public IReadOnlyList<LaggingGroup>? WholeGroups =>
        _whole is { } whole && clock.GetUtcNow() - whole.Time < FreshIntervals * options.LagInterval ? whole.Groups : null;

    /// <summary>The largest lags of the last sample in queues, and in partitions without a commit.</summary>
    public IReadOnlyList<MeasuredLag> WithoutCommit => _withoutCommit;

    /// <summary>Takes a sample, or skips it. Call it every <see cref="MetricsOptions.LagInterval"/>.</summary>
    public async Task SampleAsync(CancellationToken ct)
    {
        if (_skips > 0)
        {
            _skips--;
            return;
        }
        Dictionary<TopicPartition, PartitionStatus> logs = [];
        List<MeasuredLag> largest = [], withoutCommit = [];
        LagHistory.Sample sample = LagHistory.Sample.Empty;
        long cost = 0;
        await reader.ReadAsync(
            (page, read) =>
            {
                cost += page.Sum(position => position.Offset == GroupPosition.NoCommit ? 1 : UncommittedPerOffset);

                // A unified server also finds the groups of other agent groups. They have a prefix, and no client of it can name them.
                List<MeasuredLag> measured = [.. page.Where(p => !GroupName.HasPrefix(p.Group)).Select(p => Measure(p, read[p.Partition]))];
                sample = History.Extend(sample, measured);
                largest = [.. largest.Concat(measured).Where(m => m.Lag > 0).OrderByDescending(m => m.Lag).Take(OffsetsPerInterval)];
                IEnumerable<MeasuredLag> others = measured.Where(m => m.Position.Committed is null);
                withoutCommit = [.. withoutCommit.Concat(others).OrderByDescending(m => m.Lag).Take(OffsetsPerInterval)];
            },
            ct);
        (_skips, _logs, _measured, _withoutCommit) = ((int)(cost / UncommittedPerOffset / OffsetsPerInterval), logs, largest, withoutCommit);
        DateTimeOffset now = clock.GetUtcNow();
        History.Add(now, sample);
        _whole = _skips > 0 ? null : new(now, LaggingGroup.Rank(_measured.Select(m => new LaggingGroup(m.Group, m.Lag)), OffsetsPerInterval));

        MeasuredLag Measure(GroupPosition position, PartitionStatus log) =>
            new(position.Group, position.Partition, position.LagIn(logs[position.Partition] = KeepEnd(log))) { Position = position };
    }

    /// <summary>Adds the last known lag in partitions without a leader to that in the led ones. Only the view's first server does so.</summary>
    public IReadOnlyList<LaggingGroup>? AddLeaderless(IReadOnlyList<LaggingGroup>? groups, ClusterView? view, Guid me) =>
        groups is null || view is not { Nodes: [var first, ..] } || first.Incarnation != me ? groups : LaggingGroup.Rank(
            groups.Concat(_measured.Where(m => view.LeaderOf(m.Partition).Node is null).Select(m => new LaggingGroup(m.Group, m.Lag))),
            options.SeriesMax);

    // Only a leader knows the end of a tail. The records are still there while it is away.
    private PartitionStatus KeepEnd(PartitionStatus log) => log.LacksTail && _logs.TryGetValue(log.Partition, out PartitionStatus? before)
        ? log with { HighWatermark = Math.Max(log.HighWatermark, before.HighWatermark) }
        : log;

    private sealed record Ranking(DateTimeOffset Time, IReadOnlyList<LaggingGroup> Groups);
}

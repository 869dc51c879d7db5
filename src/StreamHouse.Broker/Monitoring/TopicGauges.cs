using System.Diagnostics.Metrics;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;

namespace StreamHouse.Broker.Monitoring;

/// <summary>The metrics with a series for each topic, partition or group. Only a partition's leader reports on the partition.</summary>
internal sealed class TopicGauges(IUsageStore store, TopicCatalog catalog, LedPartitions led, Leadership leadership, MetricsOptions options)
{
    private volatile List<Position> _positions = [];
    private volatile IReadOnlyList<LaggingGroup>? _groups;
    private long _omittedPositions;

    /// <summary>The groups that lag in the led partitions, the largest lag first. Null before the first measurement and after a failed one.</summary>
    public IReadOnlyList<LaggingGroup>? Groups => _groups;

    private IEnumerable<PartitionWriter> Open => led.Visible.Where(p => p.IsOpen);

    /// <summary>Registers the metrics. Collecting them reads memory only.</summary>
    public void Observe(BrokerMetrics metrics, string agent)
    {
        metrics.Observe(ObservedMetric.ConsumerLag, () => OfPositions(p => p.Lag));
        metrics.Observe(ObservedMetric.ConsumerOffset, () => OfPositions(p => p.Offset));
        metrics.Observe(ObservedMetric.LeaderEpoch, () => Open
            .OrderBy(p => p.Topic, StringComparer.Ordinal).ThenBy(p => p.Partition.Partition).Take(options.SeriesMax)
            .Select(p => MetricSample.Of(p.Epoch, ("topic", p.Topic), ("partition", p.Partition.Partition), ("agent", agent))));
        metrics.Observe(ObservedMetric.TailAge, () => [MetricSample.Of(Open.Select(p => p.UntieredAge.TotalSeconds).DefaultIfEmpty().Max())]);
        metrics.Observe(ObservedMetric.TopicPuts, () => OfUsage(metrics.Usage, u => u.Puts));
        metrics.Observe(ObservedMetric.TopicGets, () => OfUsage(metrics.Usage, u => u.Gets));
        metrics.Observe(ObservedMetric.OmittedSeries, () =>
        [
            MetricSample.Of(Interlocked.Read(ref _omittedPositions), ("of", "consumers")),
            MetricSample.Of(Math.Max(0, Open.Count() - options.SeriesMax), ("of", "partitions")),
            MetricSample.Of(Math.Max(0, metrics.Usage.ReadTotals().Length - options.SeriesMax), ("of", "topics")),
        ]);
    }

    /// <summary>Measures the lag of all groups in the led partitions. A failure removes the series, because stale values would mislead.</summary>
    /// <param name="withoutCommit">The sampled lags that no committed offset leads to.</param>
    public async Task MeasureLagAsync(IReadOnlyList<MeasuredLag> withoutCommit, CancellationToken ct)
    {
        List<Position> positions = [];
        IReadOnlyList<LaggingGroup>? groups = null;
        try
        {
            (IReadOnlyList<CommittedOffset> offsets, long total) =
                Open.Any() ? await store.ListLaggingOffsetsAsync(leadership.Incarnation, options.SeriesMax, ct) : ([], 0);
            IEnumerable<Position?> committed = offsets.Select(o => Find(new(GroupName.WithoutPrefix(o.Group), o.Partition, o.Offset), lag: null));

            // Older versions let other agent groups commit offsets too, and a sample can precede a commit. A series must appear only once.
            List<Position> all =
                [.. committed.Concat(withoutCommit.Select(m => Find(m.Position, m.Lag))).OfType<Position>().DistinctBy(p => (p.Group, p.Writer))];
            positions = all.Count > options.SeriesMax ? [.. all.OrderByDescending(p => p.Lag).Take(options.SeriesMax)] : all;
            Interlocked.Exchange(ref _omittedPositions, total - offsets.Count + all.Count - positions.Count);
            groups = LaggingGroup.Rank(positions.Select(p => new LaggingGroup(p.Group, p.Lag)), options.SeriesMax);
        }
        finally
        {
            (_positions, _groups) = (positions, groups);
        }
    }

    private Position? Find(GroupPosition position, long? lag) => led.Find(position.Partition) is { } writer
        ? new Position(position.Group, writer, position.Unfinished is null ? position.Offset : null, lag ?? position.LagIn(writer.Describe()))
        : null;

    private IEnumerable<Measurement<double>> OfPositions(Func<Position, long?> value) => _positions
        .Where(p => p.Writer.IsOpen && value(p) is not null)
        .Select(p => MetricSample.Of(value(p)!.Value, ("group", p.Group), ("topic", p.Writer.Topic), ("partition", p.Writer.Partition.Partition)));

    private IEnumerable<Measurement<double>> OfUsage(UsageLedger ledger, Func<TopicUsage, double> value) => ledger.ReadTotals()
        .Select(t => (Topic: catalog.Find(t.Key), Value: value(t.Value))).Where(t => t.Topic is not null)
        .OrderByDescending(t => t.Value).Take(options.SeriesMax).Select(t => MetricSample.Of(t.Value, ("topic", t.Topic!.Name)));

    // A queue has no offset.
    private sealed record Position(string Group, PartitionWriter Writer, long? Offset, long Lag);
}

using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>One queue in the partitions that this server leads.</summary>
internal sealed record LedShare(string Group, TopicDescription Topic, QueueCounts Counts, int FullPartitions);

/// <summary>The metrics of queues. Each server reports the partitions that it leads, so sums over the servers are right.</summary>
internal sealed class QueueGauges(int seriesMax)
{
    private static readonly QueueEvent[] Events = Enum.GetValues<QueueEvent>();

    private readonly ConcurrentDictionary<(string Group, TopicId Topic), QueueTally> _tallies = new();
    private volatile LedShare[] _shown = [];

    public QueueTally TallyOf(string group, TopicId topic) => _tallies.GetOrAdd((group, topic), static _ => new QueueTally());

    /// <summary>Shows the queues with the most trouble, up to the limit of series. Forgets the counters of queues that are gone.</summary>
    public void Show(List<LedShare> shares, List<QueuePartition> loaded)
    {
        _shown = [.. shares.OrderByDescending(s => (s.FullPartitions, s.Counts.Lag())).Take(Math.Max(1, seriesMax / Events.Length))];
        IEnumerable<(string, TopicId)> used =
            [.. shares.Select(s => (s.Group, s.Topic.Id)), .. loaded.Select(q => (q.Group, q.Writer.Partition.Topic))];
        foreach ((string, TopicId) unused in _tallies.Keys.Except(used))
        {
            _tallies.TryRemove(unused, out _);
        }
    }

    public void Observe(BrokerMetrics metrics, QueueServices services)
    {
        metrics.Observe(ObservedMetric.QueueRecords, () => _shown.SelectMany(static IEnumerable<Measurement<double>> (s) =>
        [
            Sample(s, s.Counts.Ready, ("state", "ready")), Sample(s, s.Counts.Held, ("state", "held")),
            Sample(s, s.Counts.Waiting, ("state", "waiting")), Sample(s, s.Counts.Rejected, ("state", "rejected")),
            Sample(s, s.Counts.Dead, ("state", "dead")), Sample(s, s.Counts.Expired, ("state", "expired")),
        ]));
        metrics.Observe(ObservedMetric.QueueEvents, () => _shown.SelectMany(
            s => Events.Select(e => Sample(s, TallyOf(s.Group, s.Topic.Id).Of(e), ("event", e.ToString().ToLowerInvariant())))));
        metrics.Observe(ObservedMetric.FullQueues, () => _shown.Select(static s => Sample(s, s.FullPartitions)));
        metrics.Observe(ObservedMetric.QueueStateBytes, () => [MetricSample.Of(services.StateBytes)]);
    }

    private static Measurement<double> Sample(LedShare share, long value, params (string, object)[] labels) =>
        MetricSample.Of(value, [("group", GroupName.Shorten(share.Group)), ("topic", share.Topic.Name), .. labels]);
}

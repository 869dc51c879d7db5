using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Broker.Mirroring.Regions;
using StreamHouse.Broker.Partitions;
using StreamHouse.Client;

namespace StreamHouse.Broker.Mirroring.Linking;

/// <summary>The metrics of links. Each server has the series of the partitions that it leads, and the steward has the others.</summary>
internal static class LinkGauges
{
    public static void Observe(LinkServices services, LedPartitions led, Copiers copiers, RegionTopics regions, Stewards stewards, MergeMemory memory)
    {
        BrokerMetrics metrics = services.Ports.Metrics;
        ObserveLag(ObservedMetric.MirrorLagOffsets, ObservedMetric.MirrorLagSeconds, ObservedMetric.MirrorPartitions, () => copiers.All);
        ObserveLag(ObservedMetric.RegionLagOffsets, ObservedMetric.RegionLagSeconds, ObservedMetric.RegionPartitions, () => regions.All);
        metrics.Observe(
            ObservedMetric.MirrorStrayOffsets, () =>
                stewards.Promoted.Select(m => MetricSample.Of(m.StrayOffsets, ("topic", m.Topic), ("link", m.Link))));
        metrics.Observe(ObservedMetric.MirrorOffsetsAge, () => stewards.OffsetAges.Select(m => Sample((m.Topic, m.Link), m.Age.TotalSeconds)));
        metrics.Observe(ObservedMetric.RegionConflicts, () => led.Visible.Where(w => KeyMerger.Of(w) is not null).GroupBy(w => w.Topic)
            .Select(topic => MetricSample.Of(topic.Sum(w => KeyMerger.Of(w)!.State.Conflicts), ("topic", topic.Key))));
        metrics.Observe(ObservedMetric.RegionStateBytes, () => memory.Bytes > 0 ? [MetricSample.Of(memory.Bytes)] : []);
        metrics.Observe(ObservedMetric.RegionStateBytesMax, () => memory.Bytes > 0 ? [MetricSample.Of(memory.BytesMax)] : []);
        metrics.Observe(ObservedMetric.LinkBytes, () => services.Ports.Links.Keys.Select(
            link => MetricSample.Of(copiers.Readers.ReceivedBytes(link) + regions.Readers.ReceivedBytes(link), ("link", link))));

        void ObserveLag(ObservedMetric offsets, ObservedMetric seconds, ObservedMetric states, Func<IEnumerable<Follower>> followers)
        {
            metrics.Observe(offsets, () => Show(followers()).Where(link => link.Any(p => p.LagOffsets > 0) || !link.Any(p => p.IsLagPartial))
                .Select(link => Sample(link.Key, link.Sum(p => p.LagOffsets))));
            metrics.Observe(seconds, () => Show(followers()).Select(link => Sample(link.Key, link.Max(p => p.Lag.TotalSeconds))));
            metrics.Observe(states, () => Show(followers()).SelectMany(link => link.CountBy(p => p.State).Select(
                state => MetricSample.Of(
                    state.Value, ("topic", link.Key.Topic), ("link", link.Key.Link), ("state", state.Key.ToString().ToLowerInvariant())))));
        }

        IEnumerable<IGrouping<(string Topic, string Link), MirrorPartitionInfo>> Show(IEnumerable<Follower> followers)
        {
            DateTimeOffset now = services.Clock.GetUtcNow();
            return followers.Where(f => !f.IsEnded).GroupBy(f => (f.Writer.Topic, f.Report.Link), f =>
                ReportViews.Show(f.Report with { ReportedAt = now }, now, services.Options.SyncInterval) is var shown
                && f is Copier { Mirror.IsPaused: true } && !Follower.IsStop(shown.State) ? shown with { State = MirroringState.Paused } : shown);
        }
    }

    private static Measurement<double> Sample((string Topic, string Link) key, double value) =>
        MetricSample.Of(value, ("topic", key.Topic), ("link", key.Link));
}

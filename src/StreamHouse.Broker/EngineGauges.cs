using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Uploads;

namespace StreamHouse.Broker;

/// <summary>Reports current numbers of the engine, such as bytes and partitions, for metrics and status.</summary>
/// <param name="memory">The records that are not in objects yet.</param>
/// <param name="nodeLog">The log on the local disk.</param>
/// <param name="cache">The cached blocks of objects.</param>
/// <param name="damaged">The damaged objects.</param>
/// <param name="uploads">The uploads.</param>
/// <param name="catalog">The topics.</param>
/// <param name="led">The partitions that this process leads.</param>
/// <param name="cluster">The cluster. Null for a unified server.</param>
internal sealed class EngineGauges(
    TailMemory memory, NodeLog nodeLog, SegmentCache cache, DamagedObjects damaged, Uploaders uploads, TopicCatalog catalog, LedPartitions led,
    ClusterFollower? cluster)
{
    /// <summary>Number of partitions that this process leads. A unified server leads all, even if it has lost a lease.</summary>
    public int Led => cluster is null ? catalog.PartitionCount : led.Visible.Count();

    // In a cluster, every process counts the partitions without a leader.
    private long Offline => cluster?.View is not { } view
        ? catalog.PartitionCount - led.Visible.Count(p => p.IsOpen)
        : led.Visible.Count(p => !p.IsOpen) + view.Leases.Count(l => catalog.Contains(l.Partition) && view.LeaderOf(l.Partition).Node is null);

    /// <summary>Registers the numbers as metrics.</summary>
    /// <param name="metrics">The metrics.</param>
    /// <param name="lifecycle">Retention and collection. Null if this process does neither.</param>
    public void Observe(BrokerMetrics metrics, LifecycleWorkers? lifecycle)
    {
        metrics.Observe(BrokerGauge.TailBytes, () => memory.UntieredBytes);
        metrics.Observe(BrokerGauge.TailBytesMax, () => memory.Options.UntieredBytesMax);
        metrics.Observe(BrokerGauge.WaitingAppends, () => memory.WaitingAppends);
        metrics.Observe(BrokerGauge.NodeLogBytes, () => nodeLog.BytesInUse);
        metrics.Observe(BrokerGauge.NodeLogFiles, () => nodeLog.FilesInUse);
        metrics.Observe(BrokerGauge.NodeLogQueuedBatches, () => nodeLog.QueuedBatches);
        metrics.Observe(BrokerGauge.SegmentCacheBytes, () => cache.Bytes);
        metrics.Observe(BrokerGauge.SegmentCacheBytesMax, () => cache.BytesMax);
        metrics.Observe(BrokerGauge.DamagedObjects, () => damaged.Count);
        metrics.Observe(BrokerGauge.UploadsInFlight, () => uploads.InFlight);
        metrics.Observe(BrokerGauge.Topics, () => catalog.Count);
        metrics.Observe(BrokerGauge.Partitions, () => Led);
        metrics.Observe(BrokerGauge.PartitionsOffline, () => Offline);
        metrics.Observe(BrokerGauge.ObjectsPendingDelete, () => lifecycle?.Collector?.PendingObjects ?? 0);
        metrics.Observe(BrokerGauge.ObjectsUnreferenced, () => lifecycle?.Collector?.UnreferencedObjects ?? 0);
        metrics.Observe(BrokerGauge.ObjectsRetained, () => lifecycle?.Collector?.RetainedObjects ?? 0);
        metrics.Observe(BrokerGauge.Maintainer, () => lifecycle?.Collector is null ? 0 : 1);
        metrics.Observe(BrokerGauge.CollectorHalted, () => lifecycle is { Collector.Halted: true } ? 1 : 0);
    }
}

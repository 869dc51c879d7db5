namespace StreamHouse.Broker.Diagnostics;

/// <summary>The instrument names of the gauges.</summary>
internal static class MetricGauges
{
    public static (string Name, string? Unit, string Description) Describe(BrokerGauge gauge) => gauge switch
    {
        BrokerGauge.TailBytes => ("streamhouse.tail.size", "By", "Rented bytes of batches that are not in objects yet."),
        BrokerGauge.TailBytesMax => ("streamhouse.tail.limit", "By", "Limit of the tail: producers wait above it."),
        BrokerGauge.WaitingAppends => ("streamhouse.append.waiting", null, "Appends that wait to be sequenced."),
        BrokerGauge.NodeLogQueuedBatches => ("streamhouse.nodelog.queued", null, "Batches queued for the node log's writer."),
        BrokerGauge.NodeLogBytes => ("streamhouse.nodelog.size", "By", "Size of node-log files with data that is not in objects yet."),
        BrokerGauge.NodeLogFiles => ("streamhouse.nodelog.files", null, "Node-log files in use."),
        BrokerGauge.SegmentCacheBytes => ("streamhouse.segment_cache.size", "By", "Size of the segment cache."),
        BrokerGauge.SegmentCacheBytesMax => ("streamhouse.segment_cache.limit", "By", "Limit of the segment cache."),
        BrokerGauge.UploadsInFlight => ("streamhouse.upload.in_flight", null, "Uploads that have started and are not committed yet."),
        BrokerGauge.Topics => ("streamhouse.topics", null, "Topics."),
        BrokerGauge.Partitions => ("streamhouse.partitions", null, "Partitions led by this process."),
        BrokerGauge.PartitionsOffline => ("streamhouse.partitions.offline", null, "Partitions that clients cannot write to: they have no leader, or their storage failed."),
        BrokerGauge.DamagedObjects => ("streamhouse.damaged_objects", null, "Objects that reads found missing or damaged in the last hour."),
        BrokerGauge.ObjectsPendingDelete => ("streamhouse.collector.pending", null, "Objects waiting to be deleted."),
        BrokerGauge.ObjectsUnreferenced => ("streamhouse.collector.unreferenced", null, "Unreferenced objects that the last scan found."),
        BrokerGauge.Maintainer => ("streamhouse.maintainer", null, "1 if this server prunes, collects and stores milestones, else 0."),
        BrokerGauge.CollectorHalted => (
            "streamhouse.collector.halted", null, "1 while garbage collection is paused and needs an operator (see the log), else 0."),
        BrokerGauge.GroupMembers => ("streamhouse.group.members", null, "Members of all consumer groups."),
        _ => throw new ArgumentOutOfRangeException(nameof(gauge), gauge, "Not a gauge."),
    };
}

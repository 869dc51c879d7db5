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
        BrokerGauge.ObjectsRetained => (
            "streamhouse.collector.retained", null, "Unreferenced objects that are kept for Lifecycle:OrphanRetention, as of the last scan."),
        BrokerGauge.Maintainer => ("streamhouse.maintainer", null, "1 if this server prunes, collects and stores milestones, else 0."),
        BrokerGauge.CollectorHalted => (
            "streamhouse.collector.halted", null, "1 while garbage collection is paused and needs an operator (see the log), else 0."),
        BrokerGauge.UnfinishedTransactions => ("streamhouse.transactions.unfinished", null, "Transactions that are open or not yet complete."),
        BrokerGauge.GroupMembers => ("streamhouse.group.members", null, "Members of all consumer groups."),
        _ => throw new ArgumentOutOfRangeException(nameof(gauge), gauge, "Not a gauge."),
    };

    public static (string Name, string? Unit, string Description) Describe(ObservedMetric metric) => metric switch
    {
        ObservedMetric.AgentInfo => ("streamhouse.agent.info", null, "Always 1. The labels describe this server of a fleet."),
        ObservedMetric.Sessions => ("streamhouse.sessions", null, "Sessions in this server's agent group, by state."),
        ObservedMetric.HeartbeatAge => ("streamhouse.heartbeat.age", "s", "Time since this server last renewed its session."),
        ObservedMetric.SessionTimeToLive => ("streamhouse.session.ttl", "s", "Age of the heartbeat at which the session expires."),
        ObservedMetric.Leases => ("streamhouse.leases", null, "Leases that this agent holds, by kind."),
        ObservedMetric.LeaderEpoch => ("streamhouse.partition.leader_epoch", null, "Epoch of each partition that this server leads."),
        ObservedMetric.BreakerOpen => (
            "streamhouse.peer.breaker.open", null, "1 while this API server holds back appends from an agent that fails, else 0."),
        ObservedMetric.PeerStreams => (
            "streamhouse.peer.streams", null, "Open streams of appends to other servers. Each uses one pooled connection."),
        ObservedMetric.PoolConnections => ("streamhouse.metadata.pool.connections", null, "Connections to PostgreSQL, by state."),
        ObservedMetric.PoolLimit => ("streamhouse.metadata.pool.limit", null, "Most connections to PostgreSQL."),
        ObservedMetric.PoolWaiting => ("streamhouse.metadata.pool.waiting", null, "Calls that wait for a connection to PostgreSQL."),
        ObservedMetric.ConsumerLag => ("streamhouse.consumer.lag", null, "Records after a group's committed offset, by group, topic and partition."),
        ObservedMetric.ConsumerOffset => ("streamhouse.consumer.offset", null, "Committed offset, by group, topic and partition."),
        ObservedMetric.OmittedSeries => ("streamhouse.metrics.omitted_series", null, "Series that are left out because of Metrics:SeriesMax."),
        ObservedMetric.Clock => ("streamhouse.clock", "s", "The server's wall clock, in seconds since 1970."),
        ObservedMetric.DiskWait => ("streamhouse.disk.wait", "s", "How long the oldest unfinished write to a log in the data folder has taken."),
        ObservedMetric.TailAge => ("streamhouse.tail.age", "s", "Time since the arrival of the oldest record that is not in objects yet."),
        ObservedMetric.DiskFree => ("streamhouse.disk.free", "By", "Free space on the disk of the data folder."),
        ObservedMetric.DiskSize => ("streamhouse.disk.size", "By", "Size of the disk of the data folder."),
        ObservedMetric.Load => ("streamhouse.load.ratio", null, "The fullest of processor, tail memory and upload queue, from 0 to 1."),
        ObservedMetric.ResourceLoad => ("streamhouse.resource.load.ratio", null, "How full each resource was in the last 15 seconds, from 0 to 1."),
        ObservedMetric.TopicPuts => (
            "streamhouse.topic.puts", null, "Writes to the object store, by topic. Topics in one object share them by size."),
        ObservedMetric.TopicGets => ("streamhouse.topic.gets", null, "Reads from the object store, by topic."),
        ObservedMetric.Checkpoints => ("streamhouse.checkpoints", null, "Checkpoints of the metadata in the object store."),
        ObservedMetric.CheckpointAge => ("streamhouse.checkpoint.age", "s", "Age of the newest checkpoint. It grows while nothing changes."),
        ObservedMetric.CheckpointOverdue => ("streamhouse.checkpoint.overdue", "s", "Time since a checkpoint became due, or 0."),
        ObservedMetric.CheckpointsDropped => ("streamhouse.checkpoints.dropped", null, "1 while all checkpoints are given up, so that objects can be deleted."),
        ObservedMetric.HeldBytes => ("streamhouse.checkpoint.held", "By", "Size of the deleted and replaced objects that checkpoints keep."),
        ObservedMetric.StoreLiveBytes => ("streamhouse.objects.live", "By", "Bytes of objects that are still needed."),
        ObservedMetric.StoreDeadBytes => ("streamhouse.objects.dead", "By", "Bytes of deleted records in objects that also have live ones."),
        ObservedMetric.StoreHeldBytes => ("streamhouse.objects.held", "By", "Size of the objects that wait for deletion."),
        ObservedMetric.BackupAge => ("streamhouse.backup.age", "s", "Age of the newest backup's checkpoint. Absent before the first backup."),
        ObservedMetric.MirrorLagOffsets => (
            "streamhouse.mirror.lag.offsets", null, "Offsets of the source that a mirror still lacks, by topic and link."),
        ObservedMetric.MirrorLagSeconds => (
            "streamhouse.mirror.lag", "s", "Time since a mirror last had everything. It grows while the link is down."),
        ObservedMetric.MirrorOffsetsAge => ("streamhouse.mirror.group.offsets.age", "s", "Time since a mirror's group offsets were read at its source."),
        ObservedMetric.MirrorStrayOffsets => ("streamhouse.mirror.stray.offsets", null, "Offsets that only the source of a promoted mirror has."),
        ObservedMetric.MirrorPartitions => (
            "streamhouse.mirror.partitions", null, "Partitions of mirrors that this server leads, by topic, link and state."),
        ObservedMetric.RegionLagOffsets => (
            "streamhouse.region.lag.offsets", null, "Offsets of another region that an active-active topic has not merged."),
        ObservedMetric.RegionLagSeconds => (
            "streamhouse.region.lag", "s", "Time since an active-active topic last had everything of another region."),
        ObservedMetric.RegionPartitions => (
            "streamhouse.region.partitions", null, "Active-active partitions that this server leads, by topic, link and state."),
        ObservedMetric.QueueRecords => (
            "streamhouse.queue.records", "{record}", "Records of queues in led partitions, by group, topic and state."),
        ObservedMetric.QueueEvents => (
            "streamhouse.queue.events", "{record}", "What has happened to records of queues, by group, topic and event."),
        ObservedMetric.FullQueues => (
            "streamhouse.queue.full_partitions", "{partition}", "Led partitions of a queue that are at the limit of open records."),
        ObservedMetric.QueueStateBytes => (
            "streamhouse.queue.state", "By", "Memory for the open and dead records of queues."),
        ObservedMetric.ClosedChildren => (
            "streamhouse.split.closed_partitions", "{partition}", "Partitions that a running split has added and not opened yet."),
        ObservedMetric.RegionConflicts => (
            "streamhouse.region.conflicts", null, "Records of other regions that were concurrent with the state of their key."),
        ObservedMetric.RegionStateBytes => ("streamhouse.region.state", "By", "Memory for the keys of active-active topics."),
        ObservedMetric.RegionStateBytesMax => (
            "streamhouse.region.state.limit", "By", "Above this much, local writes that grow the state are refused."),
        ObservedMetric.LinkBytes => ("streamhouse.link.received", "By", "Bytes of records that were fetched from a source, by link."),
        ObservedMetric.AgentLoad => (
            "streamhouse.agent.load", "By/s", "Bytes a second in the partitions that this server leads or follows, by kind."),
        ObservedMetric.HotPartitions => ("streamhouse.partitions.hot", null, "Hot partitions that this server leads."),
        ObservedMetric.HotPartitionLoad => ("streamhouse.hot_partition.load", "By/s", "Bytes a second of a hot partition, by topic and partition."),
        ObservedMetric.LargestKeyShare => (
            "streamhouse.hot_partition.largest_key.ratio", null, "The largest key's share of a hot partition's bytes, from 0 to 1."),
        ObservedMetric.BalancerSteps => ("streamhouse.balancer.steps", null, "Steps that this server has made as the balancer, by action."),
        _ => throw new ArgumentOutOfRangeException(nameof(metric), metric, "Not a metric."),
    };
}

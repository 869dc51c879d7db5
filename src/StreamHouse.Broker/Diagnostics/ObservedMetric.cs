namespace StreamHouse.Broker.Diagnostics;

/// <summary>Metrics whose series are listed anew at each collection. So a series ends with the thing that it describes.</summary>
public enum ObservedMetric
{
    /// <summary>Always 1. The labels describe this server of a fleet.</summary>
    AgentInfo,

    /// <summary>Sessions in this server's agent group, by state.</summary>
    Sessions,

    /// <summary>Time since this server last renewed its session.</summary>
    HeartbeatAge,

    /// <summary>Age of the heartbeat at which the session expires.</summary>
    SessionTimeToLive,

    /// <summary>Leases that this agent holds, by kind.</summary>
    Leases,

    /// <summary>Epoch of each partition that this server leads.</summary>
    LeaderEpoch,

    /// <summary>1 while this API server holds back appends from an agent that fails, else 0.</summary>
    BreakerOpen,

    /// <summary>Open streams of appends to other servers. Each uses one pooled connection.</summary>
    PeerStreams,

    /// <summary>Connections to PostgreSQL, by state.</summary>
    PoolConnections,

    /// <summary>Most connections to PostgreSQL.</summary>
    PoolLimit,

    /// <summary>Calls that wait for a connection to PostgreSQL.</summary>
    PoolWaiting,

    /// <summary>Records after a group's committed offset, by group, topic and partition.</summary>
    ConsumerLag,

    /// <summary>Committed offset, by group, topic and partition.</summary>
    ConsumerOffset,

    /// <summary>Series that are left out because of Metrics:SeriesMax.</summary>
    OmittedSeries,

    /// <summary>Time since the arrival of the oldest record that is not in objects yet.</summary>
    TailAge,

    /// <summary>The wall clock.</summary>
    Clock,

    /// <summary>How long the oldest unfinished write to a log on the own disk has taken.</summary>
    DiskWait,

    /// <summary>Free space on the disk of the data folder.</summary>
    DiskFree,

    /// <summary>Size of the disk of the data folder.</summary>
    DiskSize,

    /// <summary>The fullest of processor, tail memory and upload queue, from 0 to 1.</summary>
    Load,

    /// <summary>How full each resource was in the last 15 seconds, from 0 to 1.</summary>
    ResourceLoad,

    /// <summary>Writes to the object store, by topic. Topics in one object share them by size.</summary>
    TopicPuts,

    /// <summary>Reads from the object store, by topic.</summary>
    TopicGets,

    /// <summary>Checkpoints of the metadata in the object store.</summary>
    Checkpoints,

    /// <summary>Age of the newest checkpoint. It grows while nothing changes.</summary>
    CheckpointAge,

    /// <summary>Time since a checkpoint became due, or 0.</summary>
    CheckpointOverdue,

    /// <summary>1 while all checkpoints are given up, so that objects can be deleted.</summary>
    CheckpointsDropped,

    /// <summary>Size of the deleted and replaced objects that checkpoints keep.</summary>
    HeldBytes,

    /// <summary>Bytes of objects that are still needed.</summary>
    StoreLiveBytes,

    /// <summary>Bytes of deleted records in objects that are still needed.</summary>
    StoreDeadBytes,

    /// <summary>Size of the objects that wait for deletion.</summary>
    StoreHeldBytes,

    /// <summary>Age of the newest backup's checkpoint. Absent before the first backup.</summary>
    BackupAge,

    /// <summary>Offsets of the source that a mirror still lacks, by topic and link.</summary>
    MirrorLagOffsets,

    /// <summary>Time since a mirror last had everything. It grows while the link is down.</summary>
    MirrorLagSeconds,

    /// <summary>Offsets that only the source of a promoted mirror has.</summary>
    MirrorStrayOffsets,

    /// <summary>Time since the stored group offsets of a mirror were read at its source.</summary>
    MirrorOffsetsAge,

    /// <summary>Partitions of mirrors that this server leads, by topic, link and state.</summary>
    MirrorPartitions,

    /// <summary>Offsets of another region that an active-active topic has not merged.</summary>
    RegionLagOffsets,

    /// <summary>Time since an active-active topic last had everything of another region.</summary>
    RegionLagSeconds,

    /// <summary>Active-active partitions that this server leads, by topic, link and state.</summary>
    RegionPartitions,

    /// <summary>Records of other regions that were concurrent with the state of their key.</summary>
    RegionConflicts,

    /// <summary>Partitions that a running split has added and not opened, by topic.</summary>
    ClosedChildren,

    /// <summary>Memory for the keys of active-active topics.</summary>
    RegionStateBytes,

    /// <summary>Above this much, local writes that grow the state are refused.</summary>
    RegionStateBytesMax,

    /// <summary>Bytes of records that were fetched from a source, by link.</summary>
    LinkBytes,

    /// <summary>Bytes a second in the partitions that this server leads, and in those that it follows.</summary>
    AgentLoad,

    /// <summary>Hot partitions that this server leads.</summary>
    HotPartitions,

    /// <summary>Bytes a second of each hot partition.</summary>
    HotPartitionLoad,

    /// <summary>The largest key's share of each hot partition's bytes.</summary>
    LargestKeyShare,

    /// <summary>Steps that this server has made as the balancer, by action.</summary>
    BalancerSteps,

    /// <summary>Records of queues in led partitions, by group, topic and state.</summary>
    QueueRecords,

    /// <summary>What has happened to records of queues, by group, topic and event.</summary>
    QueueEvents,

    /// <summary>Led partitions of a queue that are at the limit of open records.</summary>
    FullQueues,

    /// <summary>Memory for the open and dead records of queues.</summary>
    QueueStateBytes,
}

namespace StreamHouse.Contracts.Diagnostics;

/// <summary>The loops that run in the background, for logs and metrics.</summary>
public enum BackgroundLoop
{
    /// <summary>Renews the process's session.</summary>
    SessionRenewal,

    /// <summary>Follows the topics and leases of other processes.</summary>
    LeaseScan,

    /// <summary>Hands partitions to other processes.</summary>
    HandOver,

    /// <summary>Drains the process while it cannot write objects but others can.</summary>
    SelfDrain,

    /// <summary>Reads all topics again after a change without a response.</summary>
    TopicReload,

    /// <summary>Uploads tails and commits them.</summary>
    Uploads,

    /// <summary>Merges small objects.</summary>
    Merging,

    /// <summary>Compacts topics.</summary>
    Compaction,

    /// <summary>Moves log starts.</summary>
    Retention,

    /// <summary>Deletes unreferenced objects.</summary>
    Collection,

    /// <summary>Stores milestones.</summary>
    Milestones,

    /// <summary>Deletes committed offsets that were not used for long.</summary>
    OffsetExpiry,

    /// <summary>Loads the consumer groups that this process has taken over.</summary>
    GroupLoading,

    /// <summary>Removes group members that are silent or late.</summary>
    GroupTimers,

    /// <summary>Looks for transactions that have timed out or lack markers, and for unused transactional ids.</summary>
    TransactionScan,

    /// <summary>Writes the markers of transactions.</summary>
    TransactionMarkers,

    /// <summary>Refuses appends that have waited too long.</summary>
    AppendTimeouts,

    /// <summary>Learns of new records in partitions that other processes lead.</summary>
    PartitionNews,

    /// <summary>Samples the load of the process.</summary>
    LoadSamples,

    /// <summary>Samples traffic and latency.</summary>
    ActivitySamples,

    /// <summary>Measures the lag of consumer groups.</summary>
    ConsumerLag,

    /// <summary>Stores what each topic has used.</summary>
    UsageReports,

    /// <summary>Accepts Kafka connections.</summary>
    KafkaAccept,

    /// <summary>Closes Kafka connections that are idle or too slow.</summary>
    KafkaTimeouts,

    /// <summary>Reads changes of users, ACLs and quotas.</summary>
    AccessRules,

    /// <summary>Reads the keys that sign tokens.</summary>
    TokenKeys,

    /// <summary>Writes the audit log.</summary>
    Audit,

    /// <summary>Checks that the database still owns the bucket, and that the bucket still has the cluster.</summary>
    Ownership,

    /// <summary>Runs, leads and moves the replicas of quorum partitions.</summary>
    Replicas,

    /// <summary>Writes and deletes checkpoints of the metadata.</summary>
    Checkpoints,

    /// <summary>Follows other clusters, for mirrors and active-active topics.</summary>
    Links,

    /// <summary>Measures and reports the loads of partitions.</summary>
    LoadReports,

    /// <summary>Relieves overloaded agents, and splits hot topics.</summary>
    Balancer,

    /// <summary>Ends the splits of led partitions, and decides which children consumer groups may read.</summary>
    Splits,

    /// <summary>Reads changes of the schema registry.</summary>
    Schemas,

    /// <summary>Stores the state of queues, ends their locks, and writes their dead letters.</summary>
    Queues,
}

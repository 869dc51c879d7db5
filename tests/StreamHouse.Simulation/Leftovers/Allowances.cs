using StreamHouse.Broker.Partitions;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Leftovers;

/// <summary>All that may stay above its first size, with the bound for each name. A name that ends with a dot or a space stands for all that begin so.</summary>
internal static class Allowances
{
    // The audit does not look into their entries.
    private static readonly (long Bound, string Reason, string[] Names)[] Caches =
    [
        (16_384, "Manifest:PagesMax", ["Broker ManifestCache._pages", "Broker ManifestCache._recent"]),
        (4096, "These caches evict, or are emptied, at a fixed size",
        [
            "Broker AbortedFinder._kept", "Broker ChildJudge._unread", "Broker SegmentTableCache._entries", "Broker SegmentTableCache._newestFirst",
            "Broker SpentBlocks._taken", "Broker SpentBlocks._takenOrder", "Broker JoinedClaims._habits", "Broker TransactionRows._written",
            "Broker DeletedTopics._byName", "Broker DeletedTopics._inOrder", "Broker ActivityHistory._samples", "Broker ActivityHistory._recent",
            "Broker ClusterTimeline._events", "Broker ReplicaTally._alike", "Replication CopyReader._cached", "Replication CopyHolder._newKeys",
        ]),
        (1000, "One entry for each text of a statement", ["Storage SqlSession._statements", "Replication Recorder._texts", "Replication Replayer._commands"]),
        (50_000, "The findings of the last pass, which a former maintainer keeps", ["Broker ObjectFindings._dense", "Broker OrphanSorter._logged"]),
        (16_384, "The log of the metadata, until its next snapshot", ["Raft EntryList._slots"]),
        (20_000, "ViewStep.RowsMax", ["Broker ClusterView.Step"]),
        (1000, "AbsentServers.CountMax", ["Broker AbsentServers._heard"]),
    ];

    private static readonly (long Bound, string Reason, string[] Names)[] Others =
    [
        (2, "The coordinators' topic, and the topic that has changed last", ["rows topics"]),
        (5, "The newest checkpoint, and the last milestones", ["rows holds", "objects checkpoints", "objects history"]),
        (8, "The same in a Raft cluster", ["rows control_objects", "rows object_copies"]),
        (SettingJournal.VersionsMax + 2, "Its versions and its floor", ["rows of the journal"]),
        (2, "The default of partitions, and the counter of resets of queues", ["rows cluster_settings", "Contracts ClusterSettings.OtherRows"]),
        (32, "Schemas do not belong to topics, and stay", ["rows registry_documents"]),
        (8, "One for each server", ["rows agents", "rows sessions", "rows replica_holders", "rows raft_nodes", "rows raft_cluster", "rows raft_position"]),
        (32, "One for each shard of the coordinators",
        [
            "rows partition_leases", "Broker LedPartitions._writers", "Broker LedPartitions._unreplicated", "Broker LedPartitions._refused",
            "Broker GroupShards._led", "Broker LeaseKeeper._assigned",
        ]),
        (BalanceSql.StepsMax, "The last steps of the balancer", ["rows balance_steps"]),
        (16, "A note every two seconds, for half a minute", ["Broker RoomForecast._notes"]),
        (8, "One for each server", ["Broker Forwarder._breakers", "Contracts ColdServers._servers", "Contracts Session.Endpoints"]),
        (8, "One for each link, or a single spare",
        [
            "Broker LinkReaders.", "Broker LinkReader.RunAsync.stop", "Broker Stewards._promoted", "Broker BatchIntake._idle",
        ]),
        (48, "A few for each node. Sixty days of a cluster would show more",
        [
            "Raft ", "Replication ", "Broker ClusterView.", "Broker ReplicaPlanner._seen", "Contracts NodesReport.Nodes", "Broker HandOver.",
        ]),
        (64, "The loops, the waits and the tasks that have ended last",
        [
            "timers", "Broker GroupCoordinator._stop", "Broker LinkKeeper._stop", "Broker RunningTasks._tasks", "Broker TaskWaits.",
        ]),
    ];

    // They must go with their topic.
    private static readonly (long Bound, string Reason, string[] Names)[] OfLiveTopics =
    [
        (4 * 2 * ManifestSql.EpochsKept, "The epochs of four partitions", ["rows leader_epochs"]),
        (2 * PartitionTransactions.TieredAbortedMax, "The last aborts of two partitions", ["Broker PartitionTransactions._aborted"]),
    ];

    /// <summary>The bound beside the lasting topics of <see cref="Churn"/>.</summary>
    public static long DuringChurn(string name) => Math.Max(Of(name), Find(OfLiveTopics, name));

    public static long Of(string name) => Find([.. Caches, .. Others], name);

    public static bool IsCache(string name) => Caches.Any(cache => cache.Names.Contains(name));

    private static long Find((long Bound, string Reason, string[] Names)[] list, string name) =>
        list.FirstOrDefault(allowed => allowed.Names.Any(one => Covers(one, name))).Bound;

    private static bool Covers(string allowed, string name) =>
        allowed[^1] is '.' or ' ' ? name.StartsWith(allowed, StringComparison.Ordinal) : name == allowed;
}

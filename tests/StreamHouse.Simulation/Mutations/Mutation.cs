namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// Rules of the metadata store that tests break on purpose, in the store's own transactions. For the engine's rules see
/// <see cref="EngineBreak"/>.
/// </summary>
internal enum Mutation
{
    None,

    /// <summary>Slices are committed without checking the lease's epoch and holder.</summary>
    [CaughtBy("cluster", seed: 1, seedsMax: 5)]
    SkipTheFence,

    /// <summary>Taking a lease does not increase its epoch.</summary>
    [CaughtBy("cluster", seed: 1, seedsMax: 5)]
    KeepTheEpoch,

    /// <summary>
    /// After a partition's slice has been fenced, later slices of the same holder are committed wherever they begin. This is the store's part of
    /// <see cref="EngineBreak.CommitAfterFencedSlice"/>: without it, the store would fence them one by one.
    /// </summary>
    CommitAfterFencedSlice,

    /// <summary>A former leader can commit a compacted slice.</summary>
    [CaughtBy("compaction", seed: 6, seedsMax: 30)]
    CompactWithoutLease,

    /// <summary>Deleting a topic does not change its leases.</summary>
    [CaughtBy("cluster", seed: 14, seedsMax: 100)]
    KeepLeasesOfDeletedTopic,

    /// <summary>The manifest rows of deleted topics stay, and so do their objects.</summary>
    [CaughtBy("cluster", seed: 13, seedsMax: 40)]
    KeepObjectsOfDeletedTopic,

    /// <summary>Retention removes old slices that the newest producer state needs.</summary>
    [CaughtBy("many producers", seed: 2, seedsMax: 10)]
    PruneProducerStates,

    /// <summary>A process that takes a lease finds no state of the partition's producers.</summary>
    [CaughtBy("cluster", seed: 1, seedsMax: 40)]
    LoseProducerStates,

    /// <summary>A process may end expired sessions although the store was away for everyone.</summary>
    [CaughtBy("absent metadata", seed: 2, seedsMax: 10)]
    JudgeDeathWithoutSteadyTime,

    /// <summary>A process whose session is revived does not learn which leases it has lost.</summary>
    [CaughtBy("unnoticed moves", seed: 1, seedsMax: 10)]
    ReviveWithoutLeases,

    /// <summary>Writes of consumer groups take effect even if another process coordinates the group's shard.</summary>
    [CaughtBy("former coordinators", seed: 1, seedsMax: 5)]
    WriteGroupsWithoutLease,

    /// <summary>A process that takes over a shard finds no members of its groups.</summary>
    [CaughtBy("cluster", seed: 3, seedsMax: 10)]
    LoseGroupMembers,

    /// <summary>Changes of topics do not raise the cluster's version, so that other processes miss them.</summary>
    [CaughtBy("cluster", seed: 13, seedsMax: 40)]
    HideTopicChanges,

    /// <summary>Each restore of a copy adds the same numbers to its epochs and ids.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    AdvanceByConstant,

    /// <summary>The cut after a restore keeps the transactional ids.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    KeepTransactionalIds,

    /// <summary>The cut after a restore keeps the offsets of groups that exceed the end of their log.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    KeepOffsetsBeyondEnd,

    /// <summary>The leader of an earlier term can take the lease of a quorum partition.</summary>
    [CaughtBy("late messages", seed: 1, seedsMax: 3)]
    AcceptLowerTerm,
}

namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// Rules of the metadata store that tests break on purpose, in the store's own transactions. For the engine's rules see
/// <see cref="EngineBreak"/>.
/// </summary>
internal enum Mutation
{
    None,

    /// <summary>Slices are committed without checking the lease's epoch and holder.</summary>
    SkipTheFence,

    /// <summary>Taking a lease does not increase its epoch.</summary>
    KeepTheEpoch,

    /// <summary>
    /// After a partition's slice has been fenced, later slices of the same holder are committed wherever they begin. This is the store's part of
    /// <see cref="EngineBreak.CommitAfterFencedSlice"/>: without it, the store would fence them one by one.
    /// </summary>
    CommitAfterFencedSlice,

    /// <summary>A former leader can commit a compacted slice.</summary>
    CompactWithoutLease,

    /// <summary>Deleting a topic does not change its leases.</summary>
    KeepLeasesOfDeletedTopic,

    /// <summary>The manifest rows of deleted topics stay, and so do their objects.</summary>
    KeepObjectsOfDeletedTopic,

    /// <summary>Retention removes old slices that the newest producer state needs.</summary>
    PruneProducerStates,

    /// <summary>A process that takes a lease finds no state of the partition's producers.</summary>
    LoseProducerStates,

    /// <summary>A process may end expired sessions although the store was away for everyone.</summary>
    JudgeDeathWithoutSteadyTime,

    /// <summary>A process whose session is revived does not learn which leases it has lost.</summary>
    ReviveWithoutLeases,

    /// <summary>Writes of consumer groups take effect even if another process coordinates the group's shard.</summary>
    WriteGroupsWithoutLease,

    /// <summary>A process that takes over a shard finds no members of its groups.</summary>
    LoseGroupMembers,

    /// <summary>Changes of topics do not raise the cluster's version, so that other processes miss them.</summary>
    HideTopicChanges,

    /// <summary>Each restore of a copy adds the same numbers to its epochs and ids.</summary>
    AdvanceByConstant,

    /// <summary>The cut after a restore keeps the transactional ids.</summary>
    KeepTransactionalIds,

    /// <summary>The cut after a restore keeps the offsets of groups that exceed the end of their log.</summary>
    KeepOffsetsBeyondEnd,

    /// <summary>The leader of an earlier term can take the lease of a quorum partition.</summary>
    AcceptLowerTerm,
}

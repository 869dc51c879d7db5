namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// Deliberate bugs of the engine. The simulation's checks must catch each of them, which proves that they work. <see cref="EnginePatches"/> has their
/// code, and only <see cref="MutatedEngine"/> contains it.
/// </summary>
internal enum EngineBreak
{
    /// <summary>No bug.</summary>
    None,

    /// <summary>Acknowledges batches before the node log has written and synced them.</summary>
    AcknowledgeBeforeSync,

    /// <summary>Names an object after the start of its first slice, so that two upload attempts share a name.</summary>
    ReuseObjectKey,

    /// <summary>
    /// Treats a producer's sequence as durable before its batch is. A resent batch is then acknowledged as a duplicate although the original may
    /// still fail.
    /// </summary>
    AdvanceSequenceBeforeDurability,

    /// <summary>Removes tombstones in the pass after their first one, whatever delete.retention.ms says.</summary>
    DropTombstonesEarly,

    /// <summary>Removes records after the end of a full key map if the map has their key.</summary>
    CompactBeyondKeyMap,

    /// <summary>Continues when the key map is full, so that old values outlive their tombstones.</summary>
    SkipKeysOfFullMap,

    /// <summary>Treats keys that differ only in their last byte as equal.</summary>
    CompareKeyPrefixes,

    /// <summary>Stores a compacted slice without the state of the partition's producers.</summary>
    CompactWithoutProducers,

    /// <summary>Compacts above the stable offset.</summary>
    CompactOpenTransactions,

    /// <summary>Lets records of aborted transactions replace older values.</summary>
    MapAbortedRecords,

    /// <summary>Does the same, but only in a pass that spills its keys.</summary>
    SpillAbortedRecords,

    /// <summary>Spills no keys of compacted records, so that these are never replaced.</summary>
    SpillOnlyDirtyKeys,

    /// <summary>Continues when the keys of a bin do not fit into the map.</summary>
    SkipKeysOfFullBin,

    /// <summary>Drops the batches of a failed upload.</summary>
    DropFailedUpload,

    /// <summary>Retries a commit of unknown outcome as a different object.</summary>
    RetryCommitUnderNewId,

    /// <summary>Returns batches to readers that are sequenced but not durable.</summary>
    ServeAboveHighWatermark,

    /// <summary>Collects orphaned objects of any age.</summary>
    CollectYoungOrphan,

    /// <summary>Trims the node log after an upload, before its commit.</summary>
    TrimBeforeCommit,

    /// <summary>Responds to a duplicate with the end of the log.</summary>
    AnswerDuplicateWithNewOffset,

    /// <summary>Acknowledges group offsets before they are stored, so that a restart loses them.</summary>
    LoseGroupCommit,

    /// <summary>Gives a partition to its next owner while the former one has not given it up.</summary>
    AssignBeforeRevocation,

    /// <summary>Does not store which members of a group own which partitions, unless the group's epoch has changed.</summary>
    StoreOnlyGroupEpochs,

    /// <summary>Never removes a member of the consumer protocol that has stopped its heartbeats.</summary>
    KeepSilentMembers,

    /// <summary>Forgets what classic members own when the server takes over the assignment.</summary>
    ConvertWithoutOwners,

    /// <summary>Treats everything in the node log as synced during recovery, and copies none of it.</summary>
    RecoverWithoutSync,

    /// <summary>Keeps a fenced partition in the uploads that were already in flight.</summary>
    CommitAfterFencedSlice,

    /// <summary>Includes batches above the end of a local slice in the snapshot stored with it.</summary>
    SnapshotWithPendingState,

    /// <summary>Truncates the node log one block below its proven synced end during recovery.</summary>
    CutBelowDurable,

    /// <summary>Deletes an orphaned object at once, without a tombstone.</summary>
    CollectWithoutTombstone,

    /// <summary>Serves linearizable reads from memory, without checking the lease row.</summary>
    SkipTheReadBarrier,

    /// <summary>Answers Kafka's acks=1 before the batch is durable, although the topic has no asynchronous writes.</summary>
    AnswerKafkaAcksOneEarly,

    /// <summary>Acknowledges an append with acks=1 with its expected offset, but never sequences it.</summary>
    AcknowledgeUnsequenced,

    /// <summary>Mistakes damage in synced data for a torn end during recovery, and truncates it.</summary>
    TakeDamageForTornEnd,

    /// <summary>Mistakes a torn end for damage during recovery, and refuses to start.</summary>
    TakeTornEndForDamage,

    /// <summary>Starts without checking whether node-log files are missing.</summary>
    TrustLogFiles,

    /// <summary>Ignores earlier refusals when it checks the sequence of a batch.</summary>
    ForgetRefusedSequences,

    /// <summary>Lets a producer's later batches pass one that waits for a schema.</summary>
    OvertakeLateSchema,

    /// <summary>Forgets refused sequences when the lease changes hands.</summary>
    ForgetRefusedSequencesWithTheLease,

    /// <summary>Reports a gap in a producer's sequence even if there is no space for the batch.</summary>
    CheckSequenceBeforeAdmission,

    /// <summary>Reports the pending batches of a closed partition as not stored, although they may be.</summary>
    CallSequencedBatchesRefused,

    /// <summary>Requires sequence 0 from an unknown producer.</summary>
    StartSequencesAtZero,

    /// <summary>Appends an overdue batch a second time if it has no sequence.</summary>
    AppendOverdueAgain,

    /// <summary>Starts an upload again if it takes too long, although it makes progress.</summary>
    JudgeUploadsByTotalTime,

    /// <summary>Commits an upload before earlier ones of the same partition.</summary>
    CommitOutOfOrder,

    /// <summary>Commits the newest copy of a stalled upload, although an older one has arrived.</summary>
    CommitNewestCopy,

    /// <summary>Acknowledges a batch that bypasses the node log before its object is committed.</summary>
    AcknowledgeBypassedEarly,

    /// <summary>Releases the lease of a moving partition before its last records are committed.</summary>
    ReleaseBeforeCommit,

    /// <summary>Keeps appending to a partition while it moves to another process.</summary>
    AppendWhileMoving,

    /// <summary>Sends the clients of a moving partition away before its successor holds the lease.</summary>
    SendClientsAwayTooEarly,

    /// <summary>Each process believes that it should lead every partition.</summary>
    KeepEverything,

    /// <summary>Sends appends to the leader of a partition while earlier ones wait, because they were refused.</summary>
    OvertakeInLanes,

    /// <summary>Repeats the request of a group after a timeout, although it may have taken effect.</summary>
    AskGroupsTwice,

    /// <summary>Writes the markers of a transaction before its outcome is stored.</summary>
    WriteMarkersBeforeDeciding,

    /// <summary>Gives a new producer the epoch of the one that it replaces.</summary>
    KeepEpochOfFencedProducer,

    /// <summary>Commits the offsets of an aborted transaction.</summary>
    ShowOffsetsOfAbortedTransaction,

    /// <summary>Leaves a transaction without its markers if another process has decided it.</summary>
    NeverFinishAfterTakeOver,

    /// <summary>Takes a batch from another process although an earlier one of the same attempt was refused.</summary>
    TakeAfterRefusal,

    /// <summary>Tells other processes of records that are not committed yet.</summary>
    NoticeBeforeCommit,

    /// <summary>Sends a batch again although it may be stored and has no sequence.</summary>
    ForwardUnknownAgain,

    /// <summary>Appends referenced batches without checking their sequences.</summary>
    TrustReferences,

    /// <summary>Commits a referenced slice without the state of the partition's producers.</summary>
    CommitReferencesWithoutProducers,

    /// <summary>Forwards a batch while earlier ones wait for their shared object.</summary>
    OvertakeReferences,

    /// <summary>Lets readers of committed records read up to the high watermark.</summary>
    StableOffsetTooHigh,

    /// <summary>Leaves out the aborted transactions that began before the offset of a fetch.</summary>
    CutAbortedList,

    /// <summary>Tells readers only of the aborted transactions in memory.</summary>
    ForgetStoredAborts,

    /// <summary>Starts to lead a partition without its open transactions.</summary>
    ForgetOpenTransactions,

    /// <summary>Appends a transactional batch although its transaction is not open.</summary>
    AppendOutsideTransactions,

    /// <summary>Appends a marker again, so that a late copy ends the producer's next transaction.</summary>
    RepeatMarkers,

    /// <summary>Takes over a bucket without waiting for the milestones of its owner to end.</summary>
    TakeOverLiveBucket,

    /// <summary>Claims a bucket with the next milestone instead of the next era.</summary>
    ClaimNextNumber,

    /// <summary>Leads a partition whose log ends below an offset that this process has committed.</summary>
    TrustShorterLog,

    /// <summary>Checks the milestones before it lists the objects that are due for deletion, instead of after.</summary>
    CheckEraBeforeListing,

    /// <summary>Stores milestones and deletes objects at once after the database's timeline has changed.</summary>
    TrustNewTimeline,

    /// <summary>Collects an orphan as soon as other objects have its offsets.</summary>
    CollectReplacedOrphan,

    /// <summary>Replays the upload of a leader that was fenced.</summary>
    ReplayFencedUpload,

    /// <summary>Replays slices without their transactions.</summary>
    ReplayWithoutAborts,

    /// <summary>Ends a cut without the markers of the open transactions.</summary>
    CutWithoutMarkers,

    /// <summary>Applies the verdict of a transaction to a later one of its producer.</summary>
    MatchByProducerOnly,

    /// <summary>Applies a recording that was made on other tables.</summary>
    ApplyStaleRecording,

    /// <summary>Lets a leader read without asking a majority.</summary>
    ReadWithoutRaftBarrier,

    /// <summary>Answers writes that change nothing without proposing them.</summary>
    SkipEmptyRecordings,

    /// <summary>Records a deletion whose rows depend on their order.</summary>
    RecordUnorderedLimit,

    /// <summary>Takes a batch of writes after a later one of its sender.</summary>
    TakeLateBatch,

    /// <summary>Keeps the times of sessions from the former leader's clock.</summary>
    KeepFormerClock,

    /// <summary>Takes a snapshot of an index that the file has not synced.</summary>
    SnapshotWithoutSync,

    /// <summary>Shows the core a snapshot before the leader's file is installed.</summary>
    AcceptSnapshotWithoutFile,

    /// <summary>Ends a PUT after its first copy.</summary>
    AcknowledgeFirstCopy,

    /// <summary>Removes the row of a marked copy, and not its file.</summary>
    ForgetRowBeforeFile,

    /// <summary>Marks a copy as surplus without counting the others.</summary>
    DropCopyWithoutCounting,

    /// <summary>Deletes a file that the metadata does not know.</summary>
    DeleteUnknownFiles,

    /// <summary>Reports an object as missing while its nodes are down.</summary>
    TakeSilenceForDamage,

    /// <summary>Gives up on an object without reading its rows again.</summary>
    TrustCachedRows,

    /// <summary>Copies an object without checking its checksum.</summary>
    RepairWithoutChecksum,

    /// <summary>Stores copies in the space that the log needs.</summary>
    FillTheReserve,

    /// <summary>Lets a node leave before its objects have copies elsewhere.</summary>
    LeaveWithOnlyCopies,

    /// <summary>Waits for the metadata before it starts its own replica.</summary>
    EnterBeforeRaft,

    /// <summary>Stops after a lost log without marking the folder.</summary>
    RestartAfterLostLog,

    /// <summary>Gives an emptied folder the id of its predecessor.</summary>
    ReuseNodeId,

    /// <summary>Founds a cluster although other seeds are silent.</summary>
    FoundWithoutAllSeeds,

    /// <summary>Begins the founder's log without a snapshot.</summary>
    FoundWithoutSnapshot,

    /// <summary>Recovers without raising epochs and ids.</summary>
    RecoverWithOldNumbers,

    /// <summary>Recovers without a new generation.</summary>
    RecoverInSameGeneration,

    /// <summary>A server takes no new epoch after its writer has closed.</summary>
    KeepClosedWriter,

    /// <summary>A server opens its writer before its Open is applied.</summary>
    OpenBeforeApplied,

    /// <summary>A server completes an append when it applies its successor's batch.</summary>
    AcknowledgeForeignBatch,

    /// <summary>A server applies a batch that does not begin at the end of the tail.</summary>
    ApplyBatchAfterGap,

    /// <summary>A server applies an Open of an older epoch.</summary>
    ApplyOldOpen,

    /// <summary>A server uploads batches that no majority has.</summary>
    UploadBeforeMajority,

    /// <summary>A server proposes Tiered for batches that the manifest lacks.</summary>
    TrimBeforeManifest,

    /// <summary>A group keeps the founders that were wiped before its first election.</summary>
    KeepLostFounders,

    /// <summary>A server does not repeat a refused Tiered.</summary>
    ProposeTieredOnce,

    /// <summary>A server stores the present epoch in a snapshot that older batches follow.</summary>
    SnapshotPresentEpoch,

    /// <summary>A server reuses the arrays of entries that Raft keeps.</summary>
    ReuseEntryArrays,

    /// <summary>A node builds a copy from batches that it does not hold.</summary>
    CopyWithoutReference,

    /// <summary>A node places each topic of a request as if it were the first.</summary>
    PlaceTopicsAlone,

    /// <summary>A node asks for the leader that Raft has already named.</summary>
    SearchForWinner,

    /// <summary>A node lets the copy of a leader vote beside a stale node.</summary>
    TrustCopiedLeader,

    /// <summary>A server admits a batch that fits into no entry.</summary>
    ProposeOversizedBatch,

    /// <summary>A server admits any number of batches without a majority.</summary>
    IgnorePendingBytes,

    /// <summary>A server counts the tails that it follows towards the limit of its own.</summary>
    CountFollowedTails,

    /// <summary>A server keeps Raft's leadership although it cannot take the lease.</summary>
    LeadWithoutMetadata,

    /// <summary>A server sends other servers no aborted transactions with its marks.</summary>
    OmitAbortsOfTail,

    /// <summary>A server takes the lease row for the end of another server's quorum partition.</summary>
    TakeRowForEnd,

    /// <summary>A server gives a returning replica its former number.</summary>
    ReuseReplicaNumber,

    /// <summary>A server founds a group with the wanted replicas when a move adds it.</summary>
    FoundAsNewcomer,

    /// <summary>A server deletes a replica as soon as a move begins to remove it.</summary>
    DeleteUnwantedReplica,

    /// <summary>A server acknowledges a batch after the time of its own sync.</summary>
    AcknowledgeAfterOneSync,

    /// <summary>A server answers a linearizable read whatever the lease row says.</summary>
    ConfirmWithoutRow,

    /// <summary>The program reads the offsets of groups after the upload of the tails.</summary>
    OffsetsAfterFlush,

    /// <summary>The program lets a hold begin after its snapshot.</summary>
    HoldAfterSnapshot,

    /// <summary>The program deletes a checkpoint by its own age.</summary>
    ExpireByOwnAge,

    /// <summary>The program ends a hold before its checkpoint is deleted.</summary>
    ReleaseHoldFirst,

    /// <summary>The program prunes a deleted topic before a checkpoint has it.</summary>
    PruneBeforeCheckpoint,

    /// <summary>The program keeps its holds while the store is full.</summary>
    HoldWhenFull,

    /// <summary>The program stores a backup's index before its objects.</summary>
    IndexBeforeObjects,

    /// <summary>The program deletes objects of old backups while another run copies.</summary>
    PruneDuringBackup,

    /// <summary>The program lets retention run on a restored topic.</summary>
    ExpireAfterRestore,

    /// <summary>The program leaves the objects of a branch released.</summary>
    BranchWithoutRevival,

    /// <summary>The program gives a restored topic the epochs of its checkpoint.</summary>
    BranchKeepsEpoch,

    /// <summary>The program lets a branch remember the producers of its original.</summary>
    InheritProducers,

    /// <summary>The program stores the batches of transactions as they are.</summary>
    MirrorOpensTransactions,

    /// <summary>The program goes on copying after its source was restored.</summary>
    SkipEpochCheck,

    /// <summary>The program goes on copying after the source has dropped tombstones.</summary>
    MissTombstones,

    /// <summary>The program stores group offsets before the other mirrors have caught up.</summary>
    OffsetsAheadOfOutput,

    /// <summary>The program replaces a local commit by a copied one.</summary>
    OverwriteLocalCommit,

    /// <summary>The program gives out the producer ids of the source.</summary>
    SharedProducerIds,

    /// <summary>The program takes the ends of a sealed source for final.</summary>
    PromoteBeforeSeal,

    /// <summary>The program goes on copying after a promotion.</summary>
    CopyAfterPromotion,

    /// <summary>The program makes a topic with stray records a mirror in place, without a branch.</summary>
    FailBackByTruncation,

    /// <summary>The program keeps the group offsets from before a promotion after the failback.</summary>
    KeepStaleCommits,

    /// <summary>The program takes a key in any partition.</summary>
    AcceptAnyPartition,

    /// <summary>The program merges a batch before it checks the sequence.</summary>
    MergeRetries,

    /// <summary>The program stamps writes with the wall clock alone.</summary>
    StampByWallClock,

    /// <summary>The program appends merges that change nothing.</summary>
    EchoUnchanged,

    /// <summary>The program takes from a region only its own writes.</summary>
    ForwardOnlyOwn,

    /// <summary>The program commits a position before the merged records are durable.</summary>
    CommitPositionEarly,

    /// <summary>The program accepts appends before it has read the tail.</summary>
    MergeBeforeLoad,

    /// <summary>The program lets tombstones expire that another region lacks.</summary>
    ExpireUnseenTombstone,

    /// <summary>The program keeps the replica id after a restore.</summary>
    ReuseReplicaId,

    /// <summary>The program lets a removed or long restored region join with its old keys.</summary>
    RejoinWithOldState,

    /// <summary>A cold server reads cached slices that the manifest no longer lists.</summary>
    ServeCacheWithoutManifest,

    /// <summary>A cold server sends readers on.</summary>
    RedirectFromCold,

    /// <summary>A cold server that cannot read objects keeps its readers.</summary>
    StallOnColdServer,

    /// <summary>The assignment reads the present loads.</summary>
    AssignByLiveLoad,

    /// <summary>The balancer moves partitions with pins, which use up the room of their agents.</summary>
    BalanceByPins,

    /// <summary>A former balancer can store moves.</summary>
    BalanceWithoutLease,

    /// <summary>The balancer plans again before the agents have reported its last moves.</summary>
    PlanFromStaleLoad,

    /// <summary>The balancer moves partitions although that helps nobody.</summary>
    MoveWithoutGain,

    /// <summary>A child takes records before its parent has refused the moved keys.</summary>
    OpenChildEarly,

    /// <summary>A closed child lets appends wait.</summary>
    HoldChildAppends,

    /// <summary>A new leader trusts its view instead of reading the splits.</summary>
    ForgetSplit,

    /// <summary>A parent checks the keys of a batch before it recognizes a retry.</summary>
    RefuseStoredRetry,

    /// <summary>Existing groups get no offsets in the children.</summary>
    ChildWithoutOffset,

    /// <summary>The coordinator assigns a child before the group has finished the parent.</summary>
    AssignChildEarly,

    /// <summary>A group must commit beyond the markers at the end of a parent.</summary>
    WaitForMarker,

    /// <summary>A parent does not wait for the producers that were refused.</summary>
    ForgetRefusedProducer,

    /// <summary>A mirror does not compare its last record with the source.</summary>
    SkipFingerprint,

    /// <summary>A region that has come back from a copy writes under its stored replica id.</summary>
    TrustCopiedRegion,

    /// <summary>The check of a node does not count the copies of objects.</summary>
    WipeWithoutCopies,

    /// <summary>A mirror does not take the paused cleanup of its source.</summary>
    IgnorePausedCleanup,

    /// <summary>A reset or a failback drops the offsets of local groups.</summary>
    DropOffsetsAtReset,

    /// <summary>A planned promotion does not wait for the schemas.</summary>
    PromoteWithoutSchemas,

    /// <summary>A new group starts a child where it ends when the group gets it.</summary>
    ForgetJoinedEnd,

    /// <summary>A reset or a failback replaces a topic that members of a group still read.</summary>
    RestartUnderMembers,

    /// <summary>A node that a rolled-back majority contradicts names no loss, and asks for an empty folder.</summary>
    FollowRolledBackNodes,

    /// <summary>A queue has Kafka's defaults, however it was created.</summary>
    IgnoreQueueDefaults,

    /// <summary>A queue delivers a scheduled record at once.</summary>
    IgnoreSchedules,

    /// <summary>A mirror copies the start offsets of a queue without its settings.</summary>
    MirrorWithoutQueueSettings,

    /// <summary>A mirror copies the start offsets of a queue without its dead records.</summary>
    MirrorWithoutDeadRecords,

    /// <summary>A deleted topic leaves the groups and settings of its queues.</summary>
    KeepQueueSettingsOfDeletedTopic,

    /// <summary>An undeleted topic has its queues without their settings.</summary>
    UndeleteWithoutQueueSettings,

    /// <summary>A server loads a queue without its lease, and keeps the version.</summary>
    LoadWithoutFence,

    /// <summary>A server stores a queue's write whatever its version.</summary>
    WriteWithoutVersion,

    /// <summary>A server begins the versions of each queue at 0.</summary>
    VersionFromZero,

    /// <summary>A server keeps a queue's state after a write with an unknown outcome.</summary>
    KeepStateAfterTimeout,

    /// <summary>A server confirms an accept before it is stored.</summary>
    AcceptBeforeCommit,

    /// <summary>A server delivers a record before its count is stored.</summary>
    TakeBeforeCommit,

    /// <summary>A server ends all locks when it loads a queue.</summary>
    ForgetHolders,

    /// <summary>A server starts all locks anew when it loads a queue.</summary>
    RestartLocks,

    /// <summary>A server lets a record that is not due block its key.</summary>
    ScheduleBlocksKey,

    /// <summary>A server forgets the dead records that the log has lost.</summary>
    ForgetDeadRecords,

    /// <summary>A server deletes an unfinished record before its letter has a copy.</summary>
    ExpireBeforeLetter,

    /// <summary>A server confirms a renewal without a write.</summary>
    RenewFromMemory,

    /// <summary>A server keeps a cursor that the log has lost.</summary>
    CursorBeyondLog,

    /// <summary>A server keeps only the first open range of a queue.</summary>
    DropRanges,

    /// <summary>A server takes offsets that its response lacks.</summary>
    TakeBeyondResponse,

    /// <summary>A server lets any worker settle a held record.</summary>
    SettleWithoutHolder,

    /// <summary>A server does not count the deliveries of a closed session.</summary>
    RefundOnClose,

    /// <summary>An orderly close uses up a last delivery.</summary>
    KillAtClose,

    /// <summary>Each member of a share group gets all partitions.</summary>
    AssignAllPartitions,

    /// <summary>A server sends a last delivery together with other records.</summary>
    LastDeliveryInBatch,

    /// <summary>A server lets a record pass one of its key that waits.</summary>
    PassWaitingRecord,

    /// <summary>A server frees ordered records when a connection breaks.</summary>
    ReleaseOnDisconnect,

    /// <summary>A server begins key order without the keys of the open records.</summary>
    OrderWithoutHashes,

    /// <summary>A server delivers by a wall clock that has jumped.</summary>
    TrustWallClock,

    /// <summary>A server makes a record dead before its letter is durable.</summary>
    DeadBeforeLetter,

    /// <summary>A server redrives a finished record.</summary>
    RedriveFinished,

    /// <summary>A server finds the latest offset only at the first take.</summary>
    ResolveLatestLate,

    /// <summary>A server begins the queue of an added partition at its end.</summary>
    NewPartitionAtLatest,

    /// <summary>A server adds the row of a deleted queue when it loads.</summary>
    LoadRevivesQueue,

    /// <summary>A server resets a queue, and keeps its versions.</summary>
    ResetWithoutFence,

    /// <summary>A server takes at each leader for which a long poll waits.</summary>
    TakeWhileWaiting,

    /// <summary>A server delivers the records of aborted transactions.</summary>
    DeliverAborted,

    /// <summary>A server takes from a split's child before its parent is finished.</summary>
    TakeChildEarly,

    /// <summary>A server lets a record expire before it is due.</summary>
    ExpireScheduled,

    /// <summary>A server exports the queues after a checkpoint's uploads.</summary>
    QueuesAfterFlush,

    /// <summary>A moved slice loses the batch that contains the log start.</summary>
    TrimLiveBatch,

    /// <summary>The maintainer believes that an object with a live slice has no dead ones.</summary>
    KeepDeadSlices,

    /// <summary>The collector notes an object as deleted without deleting it.</summary>
    LeakObjects,

    /// <summary>The metadata keeps the groups of deleted topics until the next start.</summary>
    LeakRows,

    /// <summary>The node log keeps the last index of a deleted topic's group.</summary>
    LeakMemory,
}

using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Disk;

namespace StreamHouse.Simulation.Mutations;

/// <summary>A rule that is broken on purpose.</summary>
/// <param name="Name">Name of the break.</param>
/// <param name="Rule">What the broken code does wrong.</param>
/// <param name="Scenario">The scenario that reveals it.</param>
/// <param name="Seed">A seed that reveals it quickly. A change of the simulation can outdate it, which only costs time.</param>
/// <param name="SeedsMax">One of the seeds from 1 to this number must reveal it.</param>
/// <param name="Apply">Breaks a world before anything starts in it.</param>
internal sealed record DeliberateBreak(string Name, string Rule, string Scenario, int Seed, int SeedsMax, Action<SimWorld> Apply)
{
    private static readonly (TimeSpan, TimeSpan) SlowSync = (TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4));

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        Engine(EngineBreak.AcknowledgeBeforeSync, "ack before fsync", "single", 4, 30),
        Store(Mutation.SkipTheFence, "skip the fence", "cluster", 1, 5),
        Engine(EngineBreak.ReuseObjectKey, "reuse an object key", "single", 40, 40),
        Engine(EngineBreak.AdvanceSequenceBeforeDurability, "advance the sequence before durability", "single", 14, 40),
        Engine(EngineBreak.DropFailedUpload, "drop the batch of a failed upload", "single", 9, 20),
        Engine(EngineBreak.RetryCommitUnderNewId, "retry an unknown commit under a new id", "single", 2, 80),
        Engine(EngineBreak.ServeAboveHighWatermark, "serve above the high watermark", "single", 4, 20),
        Engine(EngineBreak.CollectYoungOrphan, "collect a young orphan", "single", 33, 40),
        Engine(EngineBreak.TrimBeforeCommit, "trim before commit", "single", 6, 40),
        Engine(EngineBreak.AnswerDuplicateWithNewOffset, "answer a duplicate with a new offset", "single", 2, 20),
        Engine(EngineBreak.AssignBeforeRevocation, "assign a partition before its revocation", "group protocols", 1, 10),
        Engine(EngineBreak.StoreOnlyGroupEpochs, "tell a member what is not stored", "group protocols", 10, 20),
        Engine(EngineBreak.KeepSilentMembers, "keep the partitions of a dead member", "group protocols", 1, 10),
        Engine(EngineBreak.ConvertWithoutOwners, "convert a group without its owners", "group protocols", 1, 20),
        Engine(EngineBreak.LoseGroupCommit, "lose a group commit on restart", "single", 22, 60),
        Engine(EngineBreak.RecoverWithoutSync, "recovery without fsync", "single", 6, 20),
        Engine(EngineBreak.CommitAfterFencedSlice, "a later upload commits after a fenced slice", "cluster", 1, 10,
            w => w.Mutation = Mutation.CommitAfterFencedSlice),
        Engine(EngineBreak.SnapshotWithPendingState, "a snapshot with pending state", "single", 22, 40, SlowDisks),
        Engine(EngineBreak.CutBelowDurable, "a cut below the durable mark", "single", 1, 20),
        Engine(EngineBreak.CollectWithoutTombstone, "collection without a tombstone", "single", 33, 100),
        Engine(EngineBreak.SkipTheReadBarrier, "skip the read barrier", "cluster", 29, 80),
        Store(Mutation.KeepTheEpoch, "take a lease without a new epoch", "cluster", 1, 5),
        Engine(EngineBreak.AcknowledgeUnsequenced, "acknowledge with acks=1 what was not sequenced", "single", 22, 40),
        Engine(EngineBreak.TakeDamageForTornEnd, "take damage for a torn end", "proven bit flips", 1, 5),
        Engine(EngineBreak.TakeTornEndForDamage, "take a torn end for damage", "unsynced bit flips", 1, 5),
        Engine(EngineBreak.TrustLogFiles, "start without asking which log files must exist", "lost log files", 1, 10),
        Engine(EngineBreak.ForgetRefusedSequences, "forget what was refused", "refusals", 14, 300),
        Engine(EngineBreak.ForgetRefusedSequencesWithTheLease, "forget with the lease what was refused", "refusals", 17, 60),
        Engine(EngineBreak.CheckSequenceBeforeAdmission, "check the sequence before the space", "refusals", 1, 20),
        Engine(EngineBreak.CallSequencedBatchesRefused, "call a batch refused that may be stored", "refusals", 7, 60),
        Engine(EngineBreak.StartSequencesAtZero, "unknown producers start at sequence 0", "forgotten producers", 1, 10),
        Engine(EngineBreak.AppendOverdueAgain, "repeat a batch without a sequence", "refusals", 1, 20),
        Engine(EngineBreak.JudgeUploadsByTotalTime, "judge an upload by its total time", "slow line", 1, 5),
        Engine(EngineBreak.CommitOutOfOrder, "a later upload commits before an earlier one of the same partition", "single", 2, 40),
        Engine(EngineBreak.CommitNewestCopy, "commit a copy that has not arrived", "single", 14, 60),
        Engine(EngineBreak.AcknowledgeBypassedEarly, "acknowledge a batch that bypasses the log before its commit", "long writes", 1, 10),
        Engine(EngineBreak.ReleaseBeforeCommit, "release a lease before the commit", "moves", 1, 10),
        Engine(EngineBreak.AppendWhileMoving, "append to a partition that moves", "moves", 1, 10),
        Engine(EngineBreak.SendClientsAwayTooEarly, "send clients away before the successor leads", "moves", 1, 10),
        Engine(EngineBreak.KeepEverything, "hand no partition to others", "moves", 1, 10),
        Engine(EngineBreak.OvertakeInLanes, "overtake refused batches on the way to the leader", "api servers", 1, 20),
        Engine(EngineBreak.TakeAfterRefusal, "take a forwarded batch behind a refused one", "forwarding", 19, 40),
        Engine(EngineBreak.AskGroupsTwice, "send the request of a group twice", "forwarding", 2, 40),
        Engine(EngineBreak.ForwardUnknownAgain, "forward a batch again that may be stored", "forwarding", 1, 20),
        Engine(EngineBreak.NoticeBeforeCommit, "tell other processes of records before their commit", "api servers", 1, 20),
        Engine(EngineBreak.TrustReferences, "append a reference without checking its sequences", "references", 1, 10),
        Engine(EngineBreak.CommitReferencesWithoutProducers, "commit a reference without the producers' state", "references", 1, 10),
        Engine(EngineBreak.OvertakeReferences, "overtake batches that wait for their shared object", "references", 1, 10),
        Engine(EngineBreak.StableOffsetTooHigh, "a last stable offset that is too high", "local transactions", 1, 5),
        Engine(EngineBreak.CutAbortedList, "cut the list of aborted transactions", "local transactions", 1, 5),
        Engine(EngineBreak.ForgetStoredAborts, "forget the aborted transactions in the metadata", "local transactions", 1, 10),
        Engine(EngineBreak.ForgetOpenTransactions, "take a lease without the open transactions", "local transactions", 1, 20),
        Engine(EngineBreak.AppendOutsideTransactions, "append a batch without its transaction", "local transactions", 1, 20),
        Engine(EngineBreak.RepeatMarkers, "append a late marker", "local transactions", 9, 10),
        Engine(EngineBreak.WriteMarkersBeforeDeciding, "write a marker before the decision is stored", "local transactions", 26, 60),
        Engine(EngineBreak.KeepEpochOfFencedProducer, "leave a replaced producer its epoch", "local transactions", 1, 20),
        Engine(EngineBreak.ShowOffsetsOfAbortedTransaction, "show the offsets of an aborted transaction", "local transactions", 1, 5),
        Engine(EngineBreak.NeverFinishAfterTakeOver, "leave a decided transaction unfinished after a take-over", "local transactions", 7, 60),
        Engine(EngineBreak.DropTombstonesEarly, "drop a tombstone early", "compaction", 1, 5),
        Engine(EngineBreak.CompactBeyondKeyMap, "lose the newest value across passes", "compaction", 1, 5),
        Engine(EngineBreak.SkipKeysOfFullMap, "let an old value outlive its tombstone", "compaction", 1, 10),
        Engine(EngineBreak.CompareKeyPrefixes, "take two keys for one", "compaction", 1, 5),
        Engine(EngineBreak.CompactWithoutProducers, "compact without the producers' state", "compaction", 1, 10),
        Engine(EngineBreak.CompactOpenTransactions, "compact an open transaction", "compaction", 2, 10),
        Engine(EngineBreak.MapAbortedRecords, "let aborted records replace values", "compaction", 1, 5),
        Engine(EngineBreak.TakeOverLiveBucket, "take over the bucket of a live fleet", "copied database", 1, 3),
        Engine(EngineBreak.ClaimNextNumber, "claim a bucket with the next milestone", "returning fleet", 1, 5),
        Engine(EngineBreak.TrustShorterLog, "lead a log that has become shorter", "rollback under servers", 1, 3),
        Engine(EngineBreak.CheckEraBeforeListing, "check the milestones before listing what is due", "paused collector", 1, 3),
        Engine(EngineBreak.TrustNewTimeline, "store a milestone at once on a new timeline", "promoted clone", 1, 3),
        Engine(EngineBreak.CollectReplacedOrphan, "collect an orphan whose offsets were replaced", "unnoticed rollback", 1, 3),
        Store(Mutation.CompactWithoutLease, "compact without the lease", "compaction", 3, 30),
        Store(Mutation.LoseProducerStates, "take a lease without the producers' state", "cluster", 1, 40),
        Store(Mutation.JudgeDeathWithoutSteadyTime, "judge a death without steady time", "absent metadata", 2, 10),
        Store(Mutation.ReviveWithoutLeases, "revive a session without checking its leases", "unnoticed moves", 1, 10),
        Store(Mutation.WriteGroupsWithoutLease, "write a group without its shard's lease", "former coordinators", 1, 5),
        Store(Mutation.LoseGroupMembers, "lose a group's members with its coordinator", "cluster", 3, 10),
        Store(Mutation.HideTopicChanges, "change a topic without the cluster's version", "cluster", 13, 40),
        Store(Mutation.KeepLeasesOfDeletedTopic, "commit to a deleted topic", "cluster", 16, 100),
        Store(Mutation.KeepObjectsOfDeletedTopic, "keep the objects of deleted topics", "cluster", 13, 40),
        Store(Mutation.PruneProducerStates, "remove slices that the producer state needs", "many producers", 1, 10),
        Store(Mutation.AdvanceByConstant, "give a second restore the numbers of the first", "restored server", 1, 3),
        Engine(EngineBreak.ReplayFencedUpload, "replay the upload of a fenced leader", "restored fleet", 4, 20),
        Engine(EngineBreak.ReplayWithoutAborts, "replay slices without their aborts", "restored server", 1, 3),
        Engine(EngineBreak.CutWithoutMarkers, "end a cut without markers", "restored server", 1, 3),
        Store(Mutation.KeepTransactionalIds, "keep transactional ids across a restore", "restored server", 1, 3),
        Engine(EngineBreak.MatchByProducerOnly, "commit a transaction by the verdict of an earlier one", "restored server", 1, 3),
        Store(Mutation.KeepOffsetsBeyondEnd, "keep a group's offset beyond the end of the log", "restored server", 1, 3),
        Engine(EngineBreak.ApplyStaleRecording, "applies a recording that was made on other tables", "stalled proposal", 1, 3),
        Engine(EngineBreak.ReadWithoutRaftBarrier, "lets a leader read without asking a majority", "deposed reader", 1, 10),
        Engine(EngineBreak.SkipEmptyRecordings, "answers writes that change nothing without proposing them", "deposed leader", 1, 10),
        Engine(EngineBreak.RecordUnorderedLimit, "records a deletion whose rows depend on their order", "raft nodes", 1, 20),
        Engine(EngineBreak.TakeLateBatch, "takes a batch of writes after a later one of its sender", "late writes", 1, 20),
        Engine(EngineBreak.KeepFormerClock, "keeps the times of sessions from the former leader's clock", "raft nodes", 4, 50),
        Engine(EngineBreak.SnapshotWithoutSync, "takes a snapshot of an index that the file has not synced", "raft nodes", 4, 50),
        Engine(EngineBreak.AcceptSnapshotWithoutFile, "shows the core a snapshot before the leader's file is installed", "raft nodes", 1, 3),
        Engine(EngineBreak.AcknowledgeFirstCopy, "ends a PUT after its first copy", "raft nodes", 2, 20),
        Engine(EngineBreak.ForgetRowBeforeFile, "removes the row of a marked copy, and not its file", "raft nodes", 2, 10),
        Engine(EngineBreak.DropCopyWithoutCounting, "marks a copy as surplus without counting the others", "raft nodes", 1, 10),
        Engine(EngineBreak.DeleteUnknownFiles, "deletes a file that the metadata does not know", "unknown file", 1, 3),
        Engine(EngineBreak.TakeSilenceForDamage, "reports an object as missing while its nodes are down", "moved objects", 2, 10),
        Engine(EngineBreak.TrustCachedRows, "gives up on an object without reading its rows again", "moved objects", 2, 20),
        Engine(EngineBreak.RepairWithoutChecksum, "copies an object without checking its checksum", "flipped bits", 4, 10),
        Engine(EngineBreak.FillTheReserve, "stores copies in the space that the log needs", "full disks", 1, 5),
        Engine(EngineBreak.LeaveWithOnlyCopies, "lets a node leave before its objects have copies elsewhere", "moved objects", 3, 10),
        Engine(EngineBreak.EnterBeforeRaft, "waits for the metadata before it starts its own replica", "raft nodes", 1, 1),
        Engine(EngineBreak.RestartAfterLostLog, "stops after a lost log without marking the folder", "old log", 1, 5),
        Engine(EngineBreak.ReuseNodeId, "gives an emptied folder the id of its predecessor", "wiped founder", 1, 3),
        Engine(EngineBreak.FoundWithoutAllSeeds, "founds a cluster although other seeds are silent", "wiped founder", 1, 3),
        Engine(EngineBreak.FoundWithoutSnapshot, "begins the founder's log without a snapshot", "raft nodes", 1, 3),
        Engine(EngineBreak.RecoverWithOldNumbers, "recovers without raising epochs and ids", "recovered cluster", 1, 3),
        Engine(EngineBreak.RecoverInSameGeneration, "recovers without a new generation", "recovered cluster", 1, 10),
        Store(Mutation.AcceptLowerTerm, "gives a lease to the leader of an earlier term", "late messages", 1, 3),
        Engine(EngineBreak.KeepClosedWriter, "takes no new epoch after its writer has closed", "refused entries", 1, 3),
        Engine(EngineBreak.OpenBeforeApplied, "opens its writer before its Open is applied", "slow followers", 1, 20),
        Engine(EngineBreak.AcknowledgeForeignBatch, "completes an append when it applies its successor's batch", "unaware leader", 1, 10),
        Engine(EngineBreak.ApplyBatchAfterGap, "applies a batch that does not begin at the end of the tail", "refused entries", 1, 3),
        Engine(EngineBreak.ApplyOldOpen, "applies an Open of an older epoch", "late messages", 1, 3),
        Engine(EngineBreak.UploadBeforeMajority, "uploads batches that no majority has", "slow followers", 1, 5),
        Engine(EngineBreak.TrimBeforeManifest, "proposes Tiered for batches that the manifest lacks", "distant move", 1, 3),
        Engine(EngineBreak.ProposeTieredOnce, "does not repeat a refused Tiered", "refused entries", 1, 3),
        Engine(EngineBreak.SnapshotPresentEpoch, "stores the present epoch in a snapshot that older batches follow", "two epochs", 1, 5),
        Engine(EngineBreak.ReuseEntryArrays, "reuses the arrays of entries that Raft keeps", "quorum", 2, 10),
        Engine(EngineBreak.ProposeOversizedBatch, "admits a batch that fits into no entry", "large batches", 1, 3),
        Engine(EngineBreak.IgnorePendingBytes, "admits any number of batches without a majority", "large batches", 1, 3),
        Engine(EngineBreak.CountFollowedTails, "counts the tails that it follows towards the limit of its own", "large batches", 1, 3),
        Engine(EngineBreak.LeadWithoutMetadata, "keeps Raft's leadership although it cannot take the lease", "unable leader", 1, 3),
        Engine(EngineBreak.OmitAbortsOfTail, "sends other servers no aborted transactions with its marks", "quorum", 3, 20),
        Engine(EngineBreak.TakeRowForEnd, "takes the lease row for the end of another server's quorum partition", "quorum", 1, 5),
        Engine(EngineBreak.ReuseReplicaNumber, "gives a returning replica its former number", "distant move", 1, 3),
        Engine(EngineBreak.FoundAsNewcomer, "founds a group with the wanted replicas when a move adds it", "distant move", 1, 3),
        Engine(EngineBreak.DeleteUnwantedReplica, "deletes a replica as soon as a move begins to remove it", "distant move", 1, 3),
        Engine(EngineBreak.AcknowledgeAfterOneSync, "acknowledges a batch after the time of its own sync", "slow followers", 1, 3),
        Engine(EngineBreak.ConfirmWithoutRow, "answers a linearizable read whatever the lease row says", "unaware leader", 1, 10),
        Engine(EngineBreak.OffsetsAfterFlush, "reads the offsets of groups after the upload of the tails", "recovery", 13, 120),
        Engine(EngineBreak.HoldAfterSnapshot, "lets a hold begin after its snapshot", "slow checkpoint", 1, 5),
        Engine(EngineBreak.ExpireByOwnAge, "deletes a checkpoint by its own age", "recovery", 2, 20),
        Engine(EngineBreak.ReleaseHoldFirst, "ends a hold before its checkpoint is deleted", "recovery", 2, 20),
        Engine(EngineBreak.PruneBeforeCheckpoint, "prunes a deleted topic before a checkpoint has it", "slow checkpoint", 1, 5),
        Engine(EngineBreak.HoldWhenFull, "keeps its holds while the store is full", "full store", 1, 5),
        Engine(EngineBreak.IndexBeforeObjects, "stores a backup's index before its objects", "rival backups", 1, 5),
        Engine(EngineBreak.PruneDuringBackup, "deletes objects of old backups while another run copies", "rival backups", 2, 10),
        Engine(EngineBreak.ExpireAfterRestore, "lets retention run on a restored topic", "recovery", 6, 60),
        Engine(EngineBreak.BranchWithoutRevival, "leaves the objects of a branch released", "recovery", 2, 20),
        Engine(EngineBreak.BranchKeepsEpoch, "gives a restored topic the epochs of its checkpoint", "recovery", 12, 120),
        Engine(EngineBreak.InheritProducers, "lets a branch remember the producers of its original", "recovery", 1, 20),
    ];

    /// <summary>Whether it is applied to the <see cref="MutatedEngine"/>. The others break the metadata store under the shipped engine.</summary>
    public bool IsOfEngine => Enum.TryParse<EngineBreak>(Name, out _);

    public static DeliberateBreak? Find(string name) => All.FirstOrDefault(b => b.Name == name);

    public override string ToString() => Name;

    private static DeliberateBreak Engine(EngineBreak what, string rule, string scenario, int seed, int seedsMax, Action<SimWorld>? also = null) =>
        new(what.ToString(), rule, scenario, seed, seedsMax, world =>
        {
            MutatedEngine.Activate(what);
            also?.Invoke(world);
        });

    private static DeliberateBreak Store(Mutation what, string rule, string scenario, int seed, int seedsMax) =>
        new(what.ToString(), rule, scenario, seed, seedsMax, world => world.Mutation = what);

    // With slow disks a slice is often committed before the pending writes are synced.
    private static void SlowDisks(SimWorld world) => world.Disks = new DiskFaults { SyncTime = SlowSync };
}

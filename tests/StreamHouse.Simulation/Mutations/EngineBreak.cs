using StreamHouse.Simulation.Mutations.Patching;

namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// Deliberate bugs of the engine. The simulation's checks must catch each of them, which proves that they work. Only <see cref="MutatedEngine"/>
/// contains their patches, which are applied in this order. Helpers that the replacements call are in <c>Patching/Mutant.cs.txt</c>.
/// </summary>
internal enum EngineBreak
{
    /// <summary>No bug.</summary>
    None,

    // The node log

    /// <summary>Acknowledges batches before the node log has written and synced them.</summary>
    [CaughtBy("single", seed: 4, seedsMax: 30)]
    [Patch("LogWriter", "«»await WriteAsync(file, offset, batches);", "CompleteBuilt();")]
    AcknowledgeBeforeSync,

    /// <summary>Treats everything in the node log as synced during recovery, and copies none of it.</summary>
    [CaughtBy("single", seed: 16, seedsMax: 20)]
    [Patch("LogRecoverer", "copyAll ? 0 : scanner.Proven", "scanner.End")]
    RecoverWithoutSync,

    /// <summary>Truncates the node log one block below its proven synced end during recovery.</summary>
    [CaughtBy("single", seed: 1, seedsMax: 20)]
    [Patch("LogRecoverer", "copyAll ? 0 : scanner.Proven", "scanner.Proven")]
    [Patch("LogRecoverer", "Math.Min(«copied», start)", "Math.Max(0, copied - LogLayout.BlockBytes)")]
    CutBelowDurable,

    /// <summary>Mistakes damage in synced data for a torn end during recovery, and truncates it.</summary>
    [CaughtBy("proven bit flips", seed: 1, seedsMax: 5)]
    [Patch("LogRecoverer", "scanner.Verdict >= NodeLogVerdict.Corrupt", "false")]
    TakeDamageForTornEnd,

    /// <summary>Mistakes a torn end for damage during recovery, and refuses to start.</summary>
    [CaughtBy("unsynced bit flips", seed: 1, seedsMax: 5)]
    [Patch("LogRecoverer", "scanner.Verdict >= NodeLogVerdict.Corrupt", "scanner.Verdict >= NodeLogVerdict.Torn")]
    TakeTornEndForDamage,

    /// <summary>Starts without checking whether node-log files are missing.</summary>
    [CaughtBy("lost log files", seed: 1, seedsMax: 10)]
    [Patch("LogFileSet", "«»CheckComplete(names, ledger);",
        "if (ledger is { } entry) { ledger = entry with { First = 1, Last = 0, Synced = 0 }; }")]
    TrustLogFiles,

    // Appends

    /// <summary>Acknowledges an append with acks=1 with its expected offset, but never sequences it.</summary>
    [CaughtBy("single", seed: 22, seedsMax: 40)]
    [Patch("AppendSequencer", "«»switch (services.Admission.Admit(",
        "if (request.Acks == Acks.Leader) { answer = Task.FromResult(Acknowledge(log.End, view.RecordCount, -1)); return true; }")]
    AcknowledgeUnsequenced,

    /// <summary>Returns batches to readers that are sequenced but not durable.</summary>
    [CaughtBy("single", seed: 4, seedsMax: 20)]
    [Patch("AppendSequencer", "«»CountSequenced(new RecordBatchView(", "log.Show(log.End, stored.Length);")]
    ServeAboveHighWatermark,

    /// <summary>
    /// Treats a producer's sequence as durable before its batch is. A resent batch is then acknowledged as a duplicate although the original may
    /// still fail.
    /// </summary>
    [CaughtBy("single", seed: 14, seedsMax: 40)]
    [Patch("AppendSequencer", "pending.BaseOffset == originalOffset", "false")]
    AdvanceSequenceBeforeDurability,

    /// <summary>Responds to a duplicate with the end of the log.</summary>
    [CaughtBy("single", seed: 2, seedsMax: 20)]
    [Patch("AppendSequencer", "AnswerDuplicate(original, count, request.Acks)",
        "Task.FromResult(Acknowledge(log.End, count, -1))")]
    AnswerDuplicateWithNewOffset,

    /// <summary>Ignores earlier refusals when it checks the sequence of a batch.</summary>
    [CaughtBy("refusals", seed: 16, seedsMax: 300)]
    [Patch("AppendSequencer", "earlier = «stamp.MarkerNumber is not null» ?", "true")]
    [Patch("InheritedGaps", "_refused?.Contains(stamp.ProducerId) == true", "true")]
    ForgetRefusedSequences,

    /// <summary>Forgets refused sequences when the lease changes hands.</summary>
    [CaughtBy("refusals", seed: 28, seedsMax: 60)]
    [Patch("LedPartitions", "«»PartitionWriter next = Create(", "_refused.TryRemove(lease.Partition, out _);")]
    [Patch("InheritedGaps", "stamp.FirstSequence <= 0", "true")]
    ForgetRefusedSequencesWithTheLease,

    /// <summary>Lets a producer's later batches pass one that waits for a schema.</summary>
    [CaughtBy("late schemas", seed: 1, seedsMax: 10)]
    [Patch("AppendQueue", "«»(held ??= []).Add(", "if (request.Recheck is not null) { continue; }")]
    OvertakeLateSchema,

    /// <summary>Reports a gap in a producer's sequence even if there is no space for the batch.</summary>
    [CaughtBy("refusals", seed: 1, seedsMax: 20)]
    [Patch("AppendSequencer", "check != SequenceCheck.OldEpoch", "false")]
    CheckSequenceBeforeAdmission,

    /// <summary>Reports the pending batches of a closed partition as not stored, although they may be.</summary>
    [CaughtBy("refusals", seed: 1, seedsMax: 60)]
    [Patch("PartitionWriter.Refusing", "error == BrokerErrorCode.UnknownTopic", "true")]
    CallSequencedBatchesRefused,

    /// <summary>Requires sequence 0 from an unknown producer.</summary>
    [CaughtBy("forgotten producers", seed: 1, seedsMax: 10)]
    [Patch("AppendSequencer", "request is { Verdict: not null, Transaction.AddsPartition: true }", "true")]
    StartSequencesAtZero,

    /// <summary>Appends an overdue batch a second time if it has no sequence.</summary>
    [CaughtBy("refusals", seed: 1, seedsMax: 20)]
    [Patch("AppendSequencer", "«»append.Refuse(answer);",
        "if (append.Stamp is null && !append.Answer.IsCompleted) { Mutant.Overdue.Enqueue(append); }")]
    [Patch("AppendSequencer", "«»\n    }\n\n    /// <summary>Drops all batches that are not durable.",
        "while (Mutant.Overdue.TryDequeue(out var a)) { Sequence(new AppendRequest(partition.Partition, a.Batch, Acks.None), a.Count, null); }")]
    AppendOverdueAgain,

    /// <summary>Acknowledges a batch that bypasses the node log before its object is committed.</summary>
    [CaughtBy("long writes", seed: 3, seedsMax: 10)]
    [Patch("BypassedBatches", "«»End = append.EndOffset;", "append.Acknowledge();")]
    AcknowledgeBypassedEarly,

    /// <summary>Includes batches above the end of a local slice in the snapshot stored with it.</summary>
    [CaughtBy("single", seed: 22, seedsMax: 40)]
    [Patch("PartitionWriter.Tiering", "«»Task earlier = _lastUpload;",
        "state = state with { Snapshot = _producers.Snapshot(sequenced: true, expiredBeforeMs) };")]
    SnapshotWithPendingState,

    // Uploads

    /// <summary>Names an object after the start of its first slice, so that two upload attempts share a name.</summary>
    [CaughtBy("single", seed: 40, seedsMax: 40)]
    [Patch("SegmentPut", "services.Random.NextGuid()", "Mutant.IdOf(slices[0])")]
    ReuseObjectKey,

    /// <summary>Starts an upload again if it takes too long, although it makes progress.</summary>
    [CaughtBy("slow line", seed: 1, seedsMax: 5)]
    [Patch("SegmentPut", "segment.Content, «limit»,", "null")]
    JudgeUploadsByTotalTime,

    /// <summary>Commits the newest copy of a stalled upload, although an older one has arrived.</summary>
    [CaughtBy("single", seed: 14, seedsMax: 60)]
    [Patch("SegmentPut", "segment = «Build()»;", "Mutant.NoteNewest(this, Build())")]
    [Patch("SegmentPut", "End(limit, «segment», error: null);", "Mutant.NewestOf(this)")]
    CommitNewestCopy,

    /// <summary>Drops the batches of a failed upload.</summary>
    [CaughtBy("single", seed: 9, seedsMax: 20)]
    [Patch("SliceUpload", "slices.Count, error.Message);«»",
        "return new ObjectCommit(services.Random.NextGuid(), \"\", 0, slices[0].Partition.Holder, []);")]
    DropFailedUpload,

    /// <summary>Retries a commit of unknown outcome as a different object.</summary>
    [CaughtBy("single", seed: 2, seedsMax: 80)]
    [Patch("SliceUpload", "open.ObjectId, e.Message);«»", "return false;")]
    RetryCommitUnderNewId,

    /// <summary>Trims the node log after an upload, before its commit.</summary>
    [CaughtBy("single", seed: 6, seedsMax: 40)]
    [Patch("SliceUpload", "slices[i].Upload = (beganAt, endedAt);«»",
        "slices[i].Partition.Durability.Release(services.NodeLog, slices[i].Partition.Group, slices[i].EndOffset);")]
    TrimBeforeCommit,

    /// <summary>Commits an upload before earlier ones of the same partition.</summary>
    [CaughtBy("single", seed: 2, seedsMax: 40)]
    [Patch("SliceUpload", "await slices[i].Earlier;", "")]
    CommitOutOfOrder,

    /// <summary>Keeps a fenced partition in the uploads that were already in flight.</summary>
    [CaughtBy("cluster", seed: 1, seedsMax: 10)]
    [Patch("SliceUpload", "slices[i].Partition.IsOpen", "true")]
    CommitAfterFencedSlice,

    // Reads

    /// <summary>Serves linearizable reads from memory, without checking the lease row.</summary>
    [CaughtBy("cluster", seed: 29, seedsMax: 80)]
    [Patch("LinearizableReads",
        "«»IReadOnlyDictionary<TopicPartition, Lease> rows = await barrier.ReadAsync([writer.Partition], ct);", "return;")]
    [Patch("LinearizableReads", "«»IReadablePartition?[] writers = new", "return null;")]
    SkipTheReadBarrier,

    /// <summary>Lets readers of committed records read up to the high watermark.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 5)]
    [Patch("PartitionLog", "Transactions.FirstOpenBelow(HighWatermark)", "null")]
    StableOffsetTooHigh,

    /// <summary>Leaves out the aborted transactions that began before the offset of a fetch.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 5)]
    [Patch("AbortedFinder", "«»aborted?.Sort(", "aborted = aborted?.FindAll(a => a.FirstOffset >= offset);")]
    CutAbortedList,

    /// <summary>Tells readers only of the aborted transactions in memory.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 10)]
    [Patch("AbortedFinder", "if («offset < knownFrom»)", "false")]
    ForgetStoredAborts,

    // Moves and API servers

    /// <summary>Releases the lease of a moving partition before its last records are committed.</summary>
    [CaughtBy("moves", seed: 1, seedsMax: 10)]
    [Patch("HandOver", "if («canWrite»)", "false")]
    ReleaseBeforeCommit,

    /// <summary>Keeps appending to a partition while it moves to another process.</summary>
    [CaughtBy("moves", seed: 1, seedsMax: 10)]
    [Patch("HandOver", "partitions.ForEach(static p => p.Hold());", "")]
    AppendWhileMoving,

    /// <summary>Sends the clients of a moving partition away before its successor holds the lease.</summary>
    [CaughtBy("moves", seed: 1, seedsMax: 10)]
    [Patch("HandOver", "await AwaitSuccessorAsync(waiting, successor, me, ct)", "0")]
    SendClientsAwayTooEarly,

    /// <summary>Each process believes that it should lead every partition.</summary>
    [CaughtBy("moves", seed: 1, seedsMax: 10)]
    [Patch("LeaseKeeper", "«_assignment.Leased.GetValueOrDefault(partition)»",
        "_assignment.Leased.GetValueOrDefault(partition) is { } due ? cluster.View.Find(leadership.Incarnation) ?? due : null")]
    KeepEverything,

    /// <summary>Sends appends to the leader of a partition while earlier ones wait, because they were refused.</summary>
    [CaughtBy("api servers", seed: 1, seedsMax: 20)]
    [Patch("ForwardLane", "if («_isStopped» ||", "false")]
    OvertakeInLanes,

    /// <summary>Sends a batch again although it may be stored and has no sequence.</summary>
    [CaughtBy("forwarding", seed: 1, seedsMax: 20)]
    [Patch("ForwardLane", "new RecordBatchView(append.Request.Batch.Span).HasProducerId", "true")]
    ForwardUnknownAgain,

    /// <summary>Forwards a batch while earlier ones wait for their shared object.</summary>
    [CaughtBy("references", seed: 1, seedsMax: 10)]
    [Patch("ForwardLane", "if («_backlog is { IsEmpty: false }»)", "false")]
    OvertakeReferences,

    /// <summary>Repeats the request of a group after a timeout, although it may have taken effect.</summary>
    [CaughtBy("forwarding", seed: 2, seedsMax: 40)]
    [Patch("Forwarder", "return await peers.AskGroupAsync(coordinator, call, ct);",
        "try { return await peers.AskGroupAsync(coordinator, call, ct); }"
        + " catch (BrokerException e) when (e.Code == BrokerErrorCode.TimedOut)"
        + " { return await peers.AskGroupAsync(coordinator, call, ct); }")]
    AskGroupsTwice,

    /// <summary>Takes a batch from another process although an earlier one of the same attempt was refused.</summary>
    [CaughtBy("forwarding", seed: 19, seedsMax: 40)]
    [Patch("PeerRequests", "!lane.TryEnter(append)", "!lane.TryEnter(append) && false")]
    TakeAfterRefusal,

    /// <summary>Tells other processes of records that are not committed yet.</summary>
    [CaughtBy("api servers", seed: 1, seedsMax: 20)]
    [Patch("PeerRequests", "«»now = now with { LogEndOffset =", "now = now with { HighWatermark = now.LogEndOffset };")]
    NoticeBeforeCommit,

    /// <summary>Appends referenced batches without checking their sequences.</summary>
    [CaughtBy("references", seed: 1, seedsMax: 10)]
    [Patch("AppendSequencer", "if («!isInOrder» ||", "false")]
    TrustReferences,

    /// <summary>Commits a referenced slice without the state of the partition's producers.</summary>
    [CaughtBy("references", seed: 2, seedsMax: 10)]
    [Patch("PartitionWriter.References", "«»Task earlier = _lastUpload;",
        "state = new SealedState(Producers.ProducerSnapshot.Empty, []);")]
    CommitReferencesWithoutProducers,

    // Consumer groups

    /// <summary>Acknowledges group offsets before they are stored, so that a restart loses them.</summary>
    [CaughtBy("single", seed: 22, seedsMax: 60)]
    [Patch("GroupOffsets", "«»return StoreAsync(group, outcomes, valid, transaction);",
        "_ = StoreAsync(group, [.. outcomes], valid, transaction); return Task.FromResult<IReadOnlyList<BrokerErrorCode>>(outcomes);")]
    LoseGroupCommit,

    /// <summary>Gives a partition to its next owner while the former one has not given it up.</summary>
    [CaughtBy("group protocols", seed: 1, seedsMax: 10)]
    [Patch("PartitionOwners", "< targetEpoch ? 1 : 0;«»", "Release(lost);")]
    AssignBeforeRevocation,

    /// <summary>Does not store which members of a group own which partitions, unless the group's epoch has changed.</summary>
    [CaughtBy("group protocols", seed: 8, seedsMax: 20)]
    [Patch("AssignedGroup", "HasChanged |= Owners.Reconcile(member, owned, TargetEpoch);",
        "Owners.Reconcile(member, owned, TargetEpoch);")]
    [Patch("HeartbeatMembers", "group.HasChanged |= tells;", "")]
    StoreOnlyGroupEpochs,

    /// <summary>Never removes a member of the consumer protocol that has stopped its heartbeats.</summary>
    [CaughtBy("group protocols", seed: 1, seedsMax: 10)]
    [Patch("AssignedGroup", "«»Log.MemberRemoved(services.Logger, _shown, member.Id, why);",
        "(member.SessionDue, member.RevokeDue, member.StepDue) = (long.MaxValue, long.MaxValue, long.MaxValue); continue;")]
    KeepSilentMembers,

    /// <summary>Forgets what classic members own when the server takes over the assignment.</summary>
    [CaughtBy("group protocols", seed: 1, seedsMax: 20)]
    [Patch("ProtocolSwitch", "«ClassicFormat.Resolve(named, services.Topics)».Distinct()", "[]")]
    [Patch("ProtocolSwitch", "ClassicFormat.Resolve(subscribed.Owned, services.Topics)", "[]")]
    ConvertWithoutOwners,

    // Transactions

    /// <summary>Starts to lead a partition without its open transactions.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 20)]
    [Patch("PartitionLog", "Transactions { get; } = new(«lease»);", "lease with { OpenTransactions = [] }")]
    ForgetOpenTransactions,

    /// <summary>Appends a transactional batch although its transaction is not open.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 20)]
    [Patch("AppendSequencer", "idempotent && «!view.IsControl» &&", "false")]
    AppendOutsideTransactions,

    /// <summary>Appends a marker again, so that a late copy ends the producer's next transaction.</summary>
    [CaughtBy("local transactions", seed: 9, seedsMax: 10)]
    [Patch("AppendSequencer", "«»if (check == SequenceCheck.Next ||",
        "if (stamp.MarkerNumber is not null) { return AdmissionOutcome.Admitted; }")]
    RepeatMarkers,

    /// <summary>Writes the markers of a transaction before its outcome is stored.</summary>
    [CaughtBy("local transactions", seed: 26, seedsMax: 60)]
    [Patch("TransactionRows", "«»if (!await TryStoreAsync(open, ended,", "await markers.TryFinishAsync(ended, ct);")]
    WriteMarkersBeforeDeciding,

    /// <summary>Commits the offsets of an aborted transaction.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 5)]
    [Patch("TransactionRows", "publishes: «ended.IsCommitted»", "true")]
    ShowOffsetsOfAbortedTransaction,

    /// <summary>Gives a new producer the epoch of the one that it replaces.</summary>
    [CaughtBy("local transactions", seed: 1, seedsMax: 20)]
    [Patch("ProducerRequests", "row.Bump(mayContinue: present is not null)",
        "present is null ? row : row.Bump(mayContinue: true)")]
    KeepEpochOfFencedProducer,

    /// <summary>Leaves a transaction without its markers if another process has decided it.</summary>
    [CaughtBy("local transactions", seed: 7, seedsMax: 60)]
    [Patch("TransactionScan", ": «!markers.HasFinished(listed)»;", "false")]
    NeverFinishAfterTakeOver,

    // Compaction

    /// <summary>Removes tombstones in the pass after their first one, whatever delete.retention.ms says.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 5)]
    [Patch("BatchFilter", "CompactionPolicy.TombstonesDueAt(stamped, config) <= nowMs", "stamped is not null")]
    DropTombstonesEarly,

    /// <summary>Removes records after the end of a full key map if the map has their key.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 5)]
    [Patch("BatchFilter", "bool stays = «record.Offset >= End» ||", "false")]
    [Patch("DirtyKeys", "_keys.Find(record.Key.Span) > «record.Offset»", "record.Offset >= End ? -1 : record.Offset")]
    CompactBeyondKeyMap,

    /// <summary>Continues when the key map is full, so that old values outlive their tombstones.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 10)]
    [Patch("DirtyKeys", "«»End = record.Offset;", "continue;")]
    SkipKeysOfFullMap,

    /// <summary>Treats keys that differ only in their last byte as equal.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 5)]
    [Patch("DirtyKeys", "_keys.TryPut(«record.Key.Span»,", "Mutant.PrefixOf(record.Key.Span)")]
    [Patch("DirtyKeys", "_keys.Find(«record.Key.Span»)", "Mutant.PrefixOf(record.Key.Span)")]
    CompareKeyPrefixes,

    /// <summary>Lets records of aborted transactions replace older values.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 5)]
    [Patch("DirtyKeys", "isDirty && «!aborted.Contains(batch)»", "true")]
    MapAbortedRecords,

    /// <summary>Does the same, but only in a pass that spills its keys.</summary>
    [CaughtBy("compaction", seed: 2, seedsMax: 10)]
    [Patch("KeySpill", "aborted.Contains(batch)", "false")]
    SpillAbortedRecords,

    /// <summary>Spills no keys of compacted records, so that these are never replaced.</summary>
    [CaughtBy("compaction", seed: 2, seedsMax: 10)]
    [Patch("ReplacedSearch", "_state.LogStartOffset", "_state.CompactedOffset")]
    SpillOnlyDirtyKeys,

    /// <summary>Continues when the keys of a bin do not fit into the map.</summary>
    [CaughtBy("compaction", seed: 1, seedsMax: 10)]
    [Patch("BinSearch", "End = entry.Offset;", "")]
    SkipKeysOfFullBin,

    /// <summary>Stores a compacted slice without the state of the partition's producers.</summary>
    [CaughtBy("compaction", seed: 4, seedsMax: 10)]
    [Patch("CompactionPass", "_output.Finish(), «producers»)", "ProducerSnapshot.Empty")]
    CompactWithoutProducers,

    /// <summary>Compacts above the stable offset.</summary>
    [CaughtBy("compaction", seed: 2, seedsMax: 10)]
    [Patch("Compactor", "await metadata.ReadStableOffsetAsync(writer.Partition, ct)", "end")]
    CompactOpenTransactions,

    // Collection, and the owner of the bucket

    /// <summary>Collects orphaned objects of any age.</summary>
    [CaughtBy("single", seed: 33, seedsMax: 40)]
    [Patch("OrphanScan", "stored.LastModified < newest", "true")]
    CollectYoungOrphan,

    /// <summary>Deletes an orphaned object at once, without a tombstone.</summary>
    [CaughtBy("single", seed: 33, seedsMax: 100)]
    [Patch("ObjectCollector", "«»if (await _manifest.TombstoneAsync(id, orphan.Key,",
        "await _objects.DeleteAsync(orphan.Key, ct); continue;")]
    CollectWithoutTombstone,

    /// <summary>Collects an orphan as soon as other objects have its offsets.</summary>
    [CaughtBy("unnoticed rollback", seed: 1, seedsMax: 3)]
    [Patch("OrphanSorter", "options.OrphanRetention > TimeSpan.Zero", "false")]
    CollectReplacedOrphan,

    /// <summary>Checks the milestones before it lists the objects that are due for deletion, instead of after.</summary>
    [CaughtBy("paused collector", seed: 1, seedsMax: 3)]
    [Patch("ObjectCollector", "«»IReadOnlyList<PendingObject> due = await _manifest.ListPendingDeletesAsync(",
        "if (await MayChangeBucket(ct)) { return await _manifest.ListPendingDeletesAsync(_options.DeleteDelay, PageObjects, ct); }")]
    CheckEraBeforeListing,

    /// <summary>Takes over a bucket without waiting for the milestones of its owner to end.</summary>
    [CaughtBy("copied database", seed: 1, seedsMax: 3)]
    [Patch("TakeOver", "!plan.Newest!.IsStopped", "false")]
    TakeOverLiveBucket,

    /// <summary>Claims a bucket with the next milestone instead of the next era.</summary>
    [CaughtBy("returning fleet", seed: 1, seedsMax: 5)]
    [Patch("TakeOver", "OwnerServices.NextEra(highest)", "highest + 1")]
    ClaimNextNumber,

    /// <summary>Leads a partition whose log ends below an offset that this process has committed.</summary>
    [CaughtBy("rollback under servers", seed: 1, seedsMax: 3)]
    [Patch("OwnerGuard", "if («end < committed»)", "false")]
    TrustShorterLog,

    /// <summary>Stores milestones and deletes objects at once after the database's timeline has changed.</summary>
    [CaughtBy("promoted clone", seed: 1, seedsMax: 3)]
    [Patch("Milestones", "=> «state.QuietFor is not null» &&", "false")]
    TrustNewTimeline,

    // Restores

    /// <summary>Replays the upload of a leader that was fenced.</summary>
    [CaughtBy("restored fleet", seed: 4, seedsMax: 20)]
    [Patch("PartitionReplay", "slice.Slice.Epoch >= _log.Epoch", "true")]
    [Patch("PartitionReplay", "rivals.OrderByDescending(s => «s.Slice.Epoch»)", "-s.Slice.Epoch")]
    ReplayFencedUpload,

    /// <summary>Replays slices without their transactions.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    [Patch("PartitionReplay", "transactions = «isLater» ?", "false")]
    ReplayWithoutAborts,

    /// <summary>Ends a cut without the markers of the open transactions.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    [Patch("CutMarkers", "await WriteMarkersAsync(partition, verdicts);", "")]
    CutWithoutMarkers,

    /// <summary>Applies the verdict of a transaction to a later one of its producer.</summary>
    [CaughtBy("restored server", seed: 1, seedsMax: 3)]
    [Patch("CutMarkers", "await IsDecidedAsync(partition, open, ended, verdict)", "verdict.Number > 0")]
    MatchByProducerOnly,

    // The nodes of a Raft cluster

    /// <summary>Applies a recording that was made on other tables.</summary>
    [CaughtBy("stalled proposal", seed: 1, seedsMax: 3)]
    [Patch("ReplicatedTables", "recording.Predecessor == _head", "true")]
    [Patch("ReplicatedTables", "_head == head && !_isClosed", "true")]
    ApplyStaleRecording,

    /// <summary>Lets a leader read without asking a majority.</summary>
    [CaughtBy("deposed reader", seed: 1, seedsMax: 10)]
    [Patch("RaftSqlExecutor", "await _group.ReadBarrierAsync(CancellationToken.None);", "")]
    ReadWithoutRaftBarrier,

    /// <summary>Answers writes that change nothing without proposing them.</summary>
    [CaughtBy("deposed leader", seed: 8, seedsMax: 10)]
    [Patch("RaftSqlExecutor", "await ProposeAsync(recording.Encode(), ct)",
        "recording.Statements.Count == 0 ? null : await ProposeAsync(recording.Encode(), ct)")]
    SkipEmptyRecordings,

    /// <summary>Records a deletion whose rows depend on their order.</summary>
    [CaughtBy("raft nodes", seed: 1, seedsMax: 20)]
    [Patch("Recorder", "new(«command.CommandText», [",
        "command.CommandText.StartsWith(\"DELETE FROM segments\")"
        + " ? \"DELETE FROM segments WHERE rowid IN (SELECT rowid FROM segments LIMIT 1)\" : command.CommandText")]
    [Patch("Recorder", "_texts.Add(text.Sql, text);", "_texts.Add(command.CommandText, text);")]
    RecordUnorderedLimit,

    /// <summary>Takes a batch of writes after a later one of its sender.</summary>
    [CaughtBy("late writes", seed: 6, seedsMax: 20)]
    [Patch("MetadataDesk", "head.Term != term || head.Number <= _senders.GetValueOrDefault(head.Sender).Number", "false")]
    TakeLateBatch,

    /// <summary>Keeps the times of sessions from the former leader's clock.</summary>
    [CaughtBy("raft nodes", seed: 4, seedsMax: 50)]
    [Patch("NewLeaderSql", "ResetClocks(session);", "")]
    [Patch("Steward", "NewLeaderSql.IsClockSetBack(s)", "false")]
    KeepFormerClock,

    /// <summary>Takes a snapshot of an index that the file has not synced.</summary>
    [CaughtBy("raft nodes", seed: 4, seedsMax: 50)]
    [Patch("MetadataMachine", "SnapshotOf(«tables.Sync()»)", "tables.Applied")]
    SnapshotWithoutSync,

    /// <summary>Shows the core a snapshot before the leader's file is installed.</summary>
    [CaughtBy("raft nodes", seed: 1, seedsMax: 3)]
    [Patch("MetadataMachine", "tables.Applied >= IndexOf(snapshot)", "true")]
    AcceptSnapshotWithoutFile,

    /// <summary>Ends a PUT after its first copy.</summary>
    [CaughtBy("raft nodes", seed: 2, seedsMax: 20)]
    [Patch("CopyWrite", "stored >= shape.CopiesMin", "stored >= 1")]
    AcknowledgeFirstCopy,

    /// <summary>Removes the row of a marked copy, and not its file.</summary>
    [CaughtBy("raft nodes", seed: 2, seedsMax: 10)]
    [Patch("CopyHolder", "Marked })\n        {\n            «await Files.DeleteAsync(key, ct);»", "")]
    ForgetRowBeforeFile,

    /// <summary>Marks a copy as surplus without counting the others.</summary>
    [CaughtBy("raft nodes", seed: 5, seedsMax: 10)]
    [Patch("RepairPlan", "«live.Length == wanted» ?", "false")]
    [Patch("CopySql", "live.Contains(row.Node)) >= «wanted»", "0")]
    DropCopyWithoutCounting,

    /// <summary>Deletes a file that the metadata does not know.</summary>
    [CaughtBy("unknown file", seed: 1, seedsMax: 3)]
    [Patch("CopySql", "_ => «!isMarked»,", "known is not null")]
    DeleteUnknownFiles,

    /// <summary>Reports an object as missing while its nodes are down.</summary>
    [CaughtBy("moved objects", seed: 1, seedsMax: 10)]
    [Patch("CopyReader", "e is not ObjectNotFoundException", "false")]
    TakeSilenceForDamage,

    /// <summary>Gives up on an object without reading its rows again.</summary>
    [CaughtBy("moved objects", seed: 3, seedsMax: 20)]
    [Patch("CopyReader", "await FindAsync(key, ct)", "_cached.GetValueOrDefault(key) ?? await FindAsync(key, ct)")]
    TrustCachedRows,

    /// <summary>Copies an object without checking its checksum.</summary>
    [CaughtBy("flipped bits", seed: 4, seedsMax: 10)]
    [Patch("CopyCalls", "await TryReadWholeAsync(source, content, ct)",
        "await TryReadWholeAsync(source, content, ct) | true")]
    RepairWithoutChecksum,

    /// <summary>Stores copies in the space that the log needs.</summary>
    [CaughtBy("full disks", seed: 1, seedsMax: 5)]
    [Patch("CopyHolder", "folder.FreeBytes - bytes >= book.Options.ReservedBytes", "true")]
    FillTheReserve,

    /// <summary>Lets a node leave before its objects have copies elsewhere.</summary>
    [CaughtBy("moved objects", seed: 3, seedsMax: 10)]
    [Patch("Steward", "if («mayLeave» &&", "true")]
    [Patch("Steward", "CopySql.IsNeeded(session, id, roster.ShapeOfFolders().Copies, givesUp)", "false")]
    [Patch("RepairPlan", "sound.Any(n => n.IsLive)", "sound.Any(n => n.IsReady)")]
    LeaveWithOnlyCopies,

    /// <summary>Waits for the metadata before it starts its own replica.</summary>
    [CaughtBy("raft nodes", seed: 1, seedsMax: 1)]
    [Patch("NodeStart", "if («_book.Id != 0»)", "false")]
    EnterBeforeRaft,

    /// <summary>Stops after a lost log without marking the folder.</summary>
    [CaughtBy("old log", seed: 1, seedsMax: 5)]
    [Patch("MetadataReplica", "_book.Condemn(Explain(cause), _book.DamageAdvice);", "_tasks.Fail(cause);")]
    RestartAfterLostLog,

    /// <summary>Gives an emptied folder the id of its predecessor.</summary>
    [CaughtBy("wiped founder", seed: 1, seedsMax: 3)]
    [Patch("NodeDesk", "RosterSql.NextId(session)", "asked?.Id ?? RosterSql.NextId(session)")]
    ReuseNodeId,

    /// <summary>Founds a cluster although other seeds are silent.</summary>
    [CaughtBy("wiped founder", seed: 1, seedsMax: 3)]
    [Patch("Arrival", "isFirst && «obstacle is null»", "true")]
    FoundWithoutAllSeeds,

    /// <summary>Begins the founder's log without a snapshot.</summary>
    [CaughtBy("raft nodes", seed: 1, seedsMax: 3)]
    [Patch("Founding", "Snapshot.Create(«tables.Applied», Term", "0")]
    [Patch("Founding", ", «Term», new Membership", "0L")]
    FoundWithoutSnapshot,

    /// <summary>Recovers without raising epochs and ids.</summary>
    [CaughtBy("recovered cluster", seed: 1, seedsMax: 3)]
    [Patch("Recovery", "_book.Cluster.Id, «long.MaxValue»", "long.MinValue")]
    RecoverWithOldNumbers,

    /// <summary>Recovers without a new generation.</summary>
    [CaughtBy("recovered cluster", seed: 1, seedsMax: 10)]
    [Patch("Recovery", "Cluster = «new(record.Cluster.Id, generation, record.Id)»", "record.Cluster")]
    RecoverInSameGeneration,

    /// <summary>A server takes no new epoch after its writer has closed.</summary>
    [CaughtBy("refused entries", seed: 1, seedsMax: 3)]
    [Patch("PartitionTenure", "Log.Term && «Log.OpenWriter is not null»", "true")]
    KeepClosedWriter,

    /// <summary>A server opens its writer before its Open is applied.</summary>
    [CaughtBy("slow followers", seed: 1, seedsMax: 20)]
    [Patch("ReplicaDriver", "await ProposeOpenAsync(lease, term);",
        "replica.Raft.Propose(new TailEntry(TailEntryKind.Open, lease.Epoch, lease.EndOffset).Encode(), term);")]
    [Patch("LocalReplica", "_tail.Epoch == log.Epoch", "true")]
    OpenBeforeApplied,

    /// <summary>A server completes an append when it applies its successor's batch.</summary>
    [CaughtBy("unaware leader", seed: 1, seedsMax: 10)]
    [Patch("LocalReplica", "decoded.Epoch == log.Epoch", "true")]
    AcknowledgeForeignBatch,

    /// <summary>A server applies a batch that does not begin at the end of the tail.</summary>
    [CaughtBy("refused entries", seed: 1, seedsMax: 3)]
    [Patch("ReplicaTail", "entry.Offset == End", "true")]
    ApplyBatchAfterGap,

    /// <summary>A server applies an Open of an older epoch.</summary>
    [CaughtBy("late messages", seed: 1, seedsMax: 3)]
    [Patch("ReplicaTail", "entry.Epoch > Epoch", "true")]
    ApplyOldOpen,

    /// <summary>A server uploads batches that no majority has.</summary>
    [CaughtBy("slow followers", seed: 1, seedsMax: 5)]
    [Patch("QuorumDurability", "=> «highWatermark»;", "end")]
    UploadBeforeMajority,

    /// <summary>A server proposes Tiered for batches that the manifest lacks.</summary>
    [CaughtBy("distant move", seed: 1, seedsMax: 3)]
    [Patch("PartitionTenure", "Trim(«partition.TieredEndOffset»)", "partition.HighWatermark")]
    TrimBeforeManifest,

    /// <summary>A group keeps the founders that were wiped before its first election.</summary>
    [CaughtBy("lost founders", seed: 1, seedsMax: 3)]
    [Patch("MovePlan", "HasMajority(next)", "false")]
    KeepLostFounders,

    /// <summary>A server does not repeat a refused Tiered.</summary>
    [CaughtBy("refused entries", seed: 1, seedsMax: 3)]
    [Patch("PartitionTenure", "start < _tieredEnd", "false")]
    ProposeTieredOnce,

    /// <summary>A server stores the present epoch in a snapshot that older batches follow.</summary>
    [CaughtBy("two epochs", seed: 1, seedsMax: 5)]
    [Patch("ReplicaTail", "_batches[0].Entry.Epoch", "Epoch")]
    SnapshotPresentEpoch,

    /// <summary>A server reuses the arrays of entries that Raft keeps.</summary>
    [CaughtBy("quorum", seed: 2, seedsMax: 10)]
    [Patch("ReplicaTail", "_batches[^1].Entry.Retain();", "")]
    ReuseEntryArrays,

    /// <summary>A node lets the copy of a leader vote beside a stale node.</summary>
    [CaughtBy("nodes from copies", seed: 1, seedsMax: 3)]
    [Patch("ShortenedLogs", "own.LastIndex >= committed.Index", "true")]
    TrustCopiedLeader,

    /// <summary>A node asks for the leader that Raft has already named.</summary>
    [CaughtBy("lean cluster", seed: 1, seedsMax: 3)]
    [Patch("MetadataReplica", "_node.Finder.Follow(new(_book.AddressOf(winner), winner.Id), winner.Name, term);", "")]
    SearchForWinner,

    /// <summary>A node places each topic of a request as if it were the first.</summary>
    [CaughtBy("lean cluster", seed: 1, seedsMax: 3)]
    [Patch("TopicAdmin.Creating", "place ??= Replicas!.BeginPlacing();", "place = Replicas!.BeginPlacing();")]
    PlaceTopicsAlone,

    /// <summary>A node builds a copy from batches that it does not hold.</summary>
    [CaughtBy("lean cluster", seed: 1, seedsMax: 3)]
    [Patch("RaftTails", "entry.Retain();", "")]
    CopyWithoutReference,

    /// <summary>A server admits a batch that fits into no entry.</summary>
    [CaughtBy("large batches", seed: 1, seedsMax: 3)]
    [Patch("WriterLog", "services.Host.EntryBytesMax - TailEntry.HeaderBytes", "int.MaxValue")]
    ProposeOversizedBatch,

    /// <summary>A server admits any number of batches without a majority.</summary>
    [CaughtBy("large batches", seed: 1, seedsMax: 3)]
    [Patch("WriterLog", "services.Pending.HasRoom", "true")]
    IgnorePendingBytes,

    /// <summary>A server counts the tails that it follows towards the limit of its own.</summary>
    [CaughtBy("large batches", seed: 1, seedsMax: 3)]
    [Patch("ReplicaTable", "«»replica.Raft = ", "Mutant.Memories.Add(replica, services.Memory);")]
    [Patch("LocalReplica", "«»bool isApplied;", "if (LeadsTerm == 0) Mutant.CountFollowed(this, decoded);")]
    CountFollowedTails,

    /// <summary>A server keeps Raft's leadership although it cannot take the lease.</summary>
    [CaughtBy("unable leader", seed: 1, seedsMax: 3)]
    [Patch("ReplicaDriver", "await TryPassOnAsync(term)", "false")]
    LeadWithoutMetadata,

    /// <summary>A server sends other servers no aborted transactions with its marks.</summary>
    [CaughtBy("quorum", seed: 3, seedsMax: 20)]
    [Patch("LedTails", "Aborted = «aborted ?? []»", "new List<AbortedTransaction>()")]
    OmitAbortsOfTail,

    /// <summary>A server takes the lease row for the end of another server's quorum partition.</summary>
    [CaughtBy("quorum", seed: 1, seedsMax: 5)]
    [Patch("FollowedPartitions", "DurabilityRules.Of(topic.Durability).IsReplicated", "false")]
    TakeRowForEnd,

    /// <summary>A server gives a returning replica its former number.</summary>
    [CaughtBy("distant move", seed: 1, seedsMax: 3)]
    [Patch("ReplicaSet", "new ReplicaKey(holder, ++number)", "Find(Founders, holder) ?? new ReplicaKey(holder, ++number)")]
    [Patch("ReplicaTable", "key.Number <= removed", "false")]
    ReuseReplicaNumber,

    /// <summary>A server founds a group with the wanted replicas when a move adds it.</summary>
    [CaughtBy("distant move", seed: 1, seedsMax: 3)]
    [Patch("ReplicaTable", "replicas.Founders.Contains(key) ? replicas.Founders : []", "replicas.Wanted")]
    FoundAsNewcomer,

    /// <summary>A server deletes a replica as soon as a move begins to remove it.</summary>
    [CaughtBy("distant move", seed: 1, seedsMax: 3)]
    [Patch("ReplicaTable", "replicas.HasRemoved(driver.Key)", "!replicas.Wanted.Contains(driver.Key)")]
    DeleteUnwantedReplica,

    /// <summary>A server acknowledges a batch after the time of its own sync.</summary>
    [CaughtBy("slow followers", seed: 1, seedsMax: 3)]
    [Patch("WriterLog", "«»Propose(new TailEntry(TailEntryKind.Batch",
        "_ = Mutant.AfterOneSyncAsync(services.Clock, () => OnOutcome(true));")]
    [Patch("LocalReplica", "log.OnOutcome(isApplied);", "if (!isApplied) log.OnOutcome(false);")]
    AcknowledgeAfterOneSync,

    /// <summary>A server answers a linearizable read whatever the lease row says.</summary>
    [CaughtBy("unaware leader", seed: 1, seedsMax: 10)]
    [Patch("PartitionWriter.Reading", "row.Epoch == Epoch && row.Holder == Holder", "true")]
    ConfirmWithoutRow,

    // Checkpoints, backups and branches

    /// <summary>The program reads the offsets of groups after the upload of the tails.</summary>
    [CaughtBy("recovery", seed: 16, seedsMax: 120)]
    [Patch("CheckpointWriter", "await export.ReadOffsetsEarlyAsync(ct)", "true")]
    OffsetsAfterFlush,

    /// <summary>The program lets a hold begin after its snapshot.</summary>
    [CaughtBy("slow checkpoint", seed: 1, seedsMax: 5)]
    [Patch("HoldSql", "«»session.Execute($\"UPDATE recovery SET mode = {On}, attempts",
        "session.Execute(\"UPDATE holds SET began_at = @now WHERE id = @id\", (\"@id\", hold));")]
    HoldAfterSnapshot,

    /// <summary>The program deletes a checkpoint by its own age.</summary>
    [CaughtBy("recovery", seed: 2, seedsMax: 20)]
    [Patch("CheckpointExpiry", "successor.Checkpoint!.TakenAt", "hold.Checkpoint!.TakenAt")]
    ExpireByOwnAge,

    /// <summary>The program ends a hold before its checkpoint is deleted.</summary>
    [CaughtBy("recovery", seed: 2, seedsMax: 20)]
    [Patch("CheckpointExpiry", "«»if ((seeksStrays ||", "await services.Metadata.ForgetCheckpointsAsync(retired, ct);")]
    ReleaseHoldFirst,

    /// <summary>The program prunes a deleted topic before a checkpoint has it.</summary>
    [CaughtBy("slow checkpoint", seed: 1, seedsMax: 5)]
    [Patch("ObjectSql", "«»Guid[] removed = PruneSegments",
        "session.Execute(\"UPDATE topics SET kept_in = 0 WHERE deleted_at IS NOT NULL AND kept_in IS NULL\");")]
    PruneBeforeCheckpoint,

    /// <summary>The program keeps its holds while the store is full.</summary>
    [CaughtBy("full store", seed: 1, seedsMax: 5)]
    [Patch("CheckpointKeeper", "await services.Metadata.StopCheckpointsAsync(mode, reason, ct);", "return state;")]
    HoldWhenFull,

    /// <summary>The program stores a backup's index before its objects.</summary>
    [CaughtBy("rival backups", seed: 1, seedsMax: 5)]
    [Patch("BackupRun", "«»ObjectCount copied = await WhileRenewingAsync",
        "await vault.Store.EnsureAsync(vault.Files.IndexKey(index.Name), index.Encode(), context.Clock, ct);")]
    IndexBeforeObjects,

    /// <summary>The program deletes objects of old backups while another run copies.</summary>
    [CaughtBy("rival backups", seed: 1, seedsMax: 10)]
    [Patch("VaultLock", "return rival;", "return null;")]
    PruneDuringBackup,

    /// <summary>The program lets retention run on a restored topic.</summary>
    [CaughtBy("recovery", seed: 6, seedsMax: 60)]
    [Patch("RestoredTables", "TopicSql.ChangeConfig(session, topic.Id, Paused);", "continue;")]
    ExpireAfterRestore,

    /// <summary>The program leaves the objects of a branch released.</summary>
    [CaughtBy("recovery", seed: 4, seedsMax: 20)]
    [Patch("BranchSql", "page.Table == \"segments\"", "false")]
    BranchWithoutRevival,

    /// <summary>The program gives a restored topic the epochs of its checkpoint.</summary>
    [CaughtBy("recovery", seed: 7, seedsMax: 120)]
    [Patch("BranchSql", "(\"@last\", «last»)", "0L")]
    BranchKeepsEpoch,

    /// <summary>The program lets a branch remember the producers of its original.</summary>
    [CaughtBy("recovery", seed: 1, seedsMax: 20)]
    [Patch("StoredProducers", "row.BaseOffset < state.OwnFrom", "false")]
    InheritProducers,

    // Mirrors and active-active topics

    /// <summary>The program stores the batches of transactions as they are.</summary>
    [CaughtBy("planned failover", seed: 1, seedsMax: 30)]
    [Patch("CopyPlan", "batch.HasProducerId || batch.IsTransactional", "false")]
    MirrorOpensTransactions,

    /// <summary>The program goes on copying after its source was restored.</summary>
    [CaughtBy("restored source", seed: 1, seedsMax: 30)]
    [Patch("HistoryCheck", "ends is null || Continues(asked[i], ends[i])", "true")]
    [Patch("HistoryCheck", "last = «await copier.Services.Probe.FindLastAsync(copier.Writer, ct)»;", "null")]
    SkipEpochCheck,

    /// <summary>The program goes on copying after the source has dropped tombstones.</summary>
    [CaughtBy("late mirror", seed: 1, seedsMax: 30)]
    [Patch("Copier", "&& «MayMissTombstones(source)»)", "false")]
    MissTombstones,

    /// <summary>The program stores group offsets before the other mirrors have caught up.</summary>
    [CaughtBy("planned failover", seed: 1, seedsMax: 30)]
    [Patch("GroupCopier", "lacking.Count == 0", "true")]
    OffsetsAheadOfOutput,

    /// <summary>The program replaces a local commit by a copied one.</summary>
    [CaughtBy("planned failover", seed: 1, seedsMax: 30)]
    [Patch("MirrorSql", "«»CopiedOffset[] ordered =", "session.Execute(\"UPDATE group_offsets SET copied = 1\");")]
    OverwriteLocalCommit,

    /// <summary>The program gives out the producer ids of the source.</summary>
    [CaughtBy("planned failover", seed: 1, seedsMax: 30)]
    [Patch("MirrorSql", "(\"@base\", «producerIdBase»)", "1L")]
    [Patch("ProducerIds", "_next < Volatile.Read(ref _floor)", "false")]
    SharedProducerIds,

    /// <summary>The program takes the ends of a sealed source for final.</summary>
    [CaughtBy("slow source", seed: 2, seedsMax: 30)]
    [Patch("Promoter", "«»Dictionary<long, long[]> final =",
        "return (await remote.ReadEndsAsync([.. Enumerable.Range(0, source.Topic.Leaders.Count)"
        + ".Select(p => new RemotePartition(mirror.Source, p))], ct), null);")]
    PromoteBeforeSeal,

    /// <summary>The program goes on copying after a promotion.</summary>
    [CaughtBy("forced failover", seed: 3, seedsMax: 30)]
    [Patch("Copier", "base.IsWanted && _mirror is { IsPaused: false, Divergence: null, Phase: not MirrorPhase.Promoted }",
        "Writer.IsOpen && !IsStop(Report.State)")]
    [Patch("PartitionGate", "IsCopying && !_isChanging", "!_isChanging")]
    CopyAfterPromotion,

    /// <summary>The program makes a topic with stray records a mirror in place, without a branch.</summary>
    [CaughtBy("forced failover", seed: 1, seedsMax: 30)]
    [Patch("MirrorRestarts", "await EndsAtPromotionAsync(topic, final, promoted, ct)", "true")]
    FailBackByTruncation,

    /// <summary>The program keeps the group offsets from before a promotion after the failback.</summary>
    [CaughtBy("planned failover", seed: 1, seedsMax: 30)]
    [Patch("MirrorSql", "mirror.InheritsOffsets ? Inherited : Copied", "0")]
    KeepStaleCommits,

    /// <summary>The program takes a key in any partition.</summary>
    [CaughtBy("counters", seed: 3, seedsMax: 30)]
    [Patch("MergeState", "home != partition", "false")]
    AcceptAnyPartition,

    /// <summary>The program merges a batch before it checks the sequence.</summary>
    [CaughtBy("counters", seed: 2, seedsMax: 30)]
    [Patch("AppendSequencer", "«»if (idempotent && CheckSequence(",
        "if (Mirroring.Convergence.KeyMerger.Of(partition)?.State is { } state && producers.Check(stamp, out _) == SequenceCheck.Duplicate) "
        + "{ state.Commit(state.MergeLocal(view, partition.Config, NowMs), log.End); }")]
    MergeRetries,

    /// <summary>The program stamps writes with the wall clock alone.</summary>
    [CaughtBy("wrong clocks", seed: 1, seedsMax: 30)]
    [Patch("MergeState", "new Dot(«merged.SeenClock», replica)", "nowMs << TicksPerMsShift")]
    StampByWallClock,

    /// <summary>The program appends merges that change nothing.</summary>
    [CaughtBy("counters", seed: 1, seedsMax: 30)]
    [Patch("MergeState", "if («mine.Covers(theirs)»)", "false")]
    EchoUnchanged,

    /// <summary>The program takes from a region only its own writes.</summary>
    [CaughtBy("dead region", seed: 1, seedsMax: 30)]
    [Patch("RegionFollower", "«»long position = Position;", "Mutant.SourceReplica = _reached.Owner.Source;")]
    [Patch("MergeState", "«»KeyState mine =", "if (theirs.Last.Replica != Mutant.SourceReplica) { return true; }")]
    ForwardOnlyOwn,

    /// <summary>The program commits a position before the merged records are durable.</summary>
    [CaughtBy("lost merges", seed: 1, seedsMax: 30)]
    [Patch("RegionPeer", "follower.Writer.WaitForDurableAsync()", "Task.CompletedTask")]
    [Patch("PositionCheck", "print == follower.OwnPrint", "true")]
    CommitPositionEarly,

    /// <summary>The program accepts appends before it has read the tail.</summary>
    [CaughtBy("counters", seed: 60, seedsMax: 150)]
    [Patch("StateLoader", "offset < «log.HighWatermark»;", "log.TieredEndOffset")]
    MergeBeforeLoad,

    /// <summary>The program lets tombstones expire that another region lacks.</summary>
    [CaughtBy("long cut", seed: 1, seedsMax: 30)]
    [Patch("CompactionPass", "writer.Merges.TombstoneFence", "long.MaxValue")]
    ExpireUnseenTombstone,

    /// <summary>The program keeps the replica id after a restore.</summary>
    [CaughtBy("restored region", seed: 1, seedsMax: 30)]
    [Patch("CutSql", "MirrorSql.EndReplicas(session, topic: null);", "")]
    [Patch("ReplicaIds", "«config.Regions.Length > 1» &&", "false")]
    ReuseReplicaId,

    /// <summary>The program lets a removed or long restored region join with its old keys.</summary>
    [CaughtBy("removed region", seed: 1, seedsMax: 30)]
    [Patch("RegionTopic", "bool isOld = «forgets» &&", "false")]
    [Patch("RegionTopic", "_ => «forgets»)", "false")]
    RejoinWithOldState,

    /// <summary>A moved slice loses the batch that contains the log start.</summary>
    [CaughtBy("dead bytes", seed: 1, seedsMax: 10)]
    [Patch("SliceTrim", "walker.Current.NextOffset <= slice.LogStartOffset", "walker.Current.BaseOffset <= slice.LogStartOffset")]
    TrimLiveBatch,

    /// <summary>The maintainer believes that an object with a live slice has no dead ones.</summary>
    [CaughtBy("dead bytes", seed: 1, seedsMax: 5)]
    [Patch("SliceMover", "if («!hasDeadBytes»)", "true")]
    KeepDeadSlices,

    // The balancer

    /// <summary>The assignment reads the present loads.</summary>
    [CaughtBy("hot spot", seed: 1, seedsMax: 3)]
    [Patch("LoadBoard", "«»if (cluster?.View.Find(leadership.Incarnation) is not null",
        "Mutant.LiveLoads[leadership.Incarnation] = load.LedBytesPerSecond;")]
    [Patch("Assignment", "List<ClusterNode> able = «reachable.Count > 0 ? reachable : nodes»;",
        "nodes.FindAll(n => Mutant.LiveLoads.GetValueOrDefault(n.Incarnation) <= 1.2 * nodes.Average("
        + "other => Mutant.LiveLoads.GetValueOrDefault(other.Incarnation)))")]
    AssignByLiveLoad,

    /// <summary>The balancer moves partitions with pins, which use up the room of their agents.</summary>
    [CaughtBy("hot spot", seed: 1, seedsMax: 3)]
    [Patch("Assignment", "ignorePreferences ? null : «view.FindLease(partition)?.PreferredAgent»",
        "view.FindLease(partition)?.PreferredAgent ?? view.FindLease(partition)?.BalancedAgent")]
    BalanceByPins,

    /// <summary>A former balancer can store moves.</summary>
    [CaughtBy("deposed balancer", seed: 3, seedsMax: 10)]
    [Patch("BalanceSql", "if (!«IsByBalancer(session, plan)»", "true")]
    BalanceWithoutLease,

    /// <summary>The balancer plans again before the agents have reported its last moves.</summary>
    [CaughtBy("hot spot", seed: 1, seedsMax: 3)]
    [Patch("LoadPicture", ": !«AreReportsCurrent()» ?", "true")]
    PlanFromStaleLoad,

    /// <summary>The balancer moves partitions although that helps nobody.</summary>
    [CaughtBy("huge partition", seed: 1, seedsMax: 3)]
    [Patch("ReliefPlan", "move.TargetLevel < Math.Min(limit, source.Level)", "true")]
    MoveWithoutGain,

    // Cold servers

    /// <summary>A cold server reads cached slices that the manifest no longer lists.</summary>
    [CaughtBy("cold servers", seed: 1, seedsMax: 30)]
    [Patch("ManifestCache", "age > Math.Min(config.DeleteRetentionMs / 10, CompactedAgeMaxMs)", "false")]
    ServeCacheWithoutManifest,

    /// <summary>A cold server sends readers on.</summary>
    [CaughtBy("cold servers", seed: 1, seedsMax: 5)]
    [Patch("ColdRedirects", "IsLeaving is not null", "false")]
    RedirectFromCold,

    /// <summary>A cold server that cannot read objects keeps its readers.</summary>
    [CaughtBy("cold servers", seed: 2, seedsMax: 10)]
    [Patch("ColdRedirects", "IsLeaving?.Invoke() ?? false", "false")]
    StallOnColdServer,

    // Splits

    /// <summary>A child takes records before its parent has refused the moved keys.</summary>
    [CaughtBy("splits", seed: 2, seedsMax: 30)]
    [Patch("PartitionSplits", "_wasOpened |= «own.IsOpen»;", "true")]
    OpenChildEarly,

    /// <summary>A closed child lets appends wait.</summary>
    [CaughtBy("calm split", seed: 1, seedsMax: 10)]
    [Patch("AppendSequencer", "«»if (partition.Splits.IsSplit &&",
        "if (partition.Splits.AwaitedParent is not null) { return false; }")]
    [Patch("PartitionSplits", "LineageOf(Number));\n        }\n«»", "partition.SequenceWaiting();")]
    HoldChildAppends,

    /// <summary>A new leader trusts its view instead of reading the splits.</summary>
    [CaughtBy("split unseen", seed: 1, seedsMax: 10)]
    [Patch("PartitionSplits", "lease.Splits is not null", "false")]
    ForgetSplit,

    /// <summary>A parent checks the keys of a batch before it recognizes a retry.</summary>
    [CaughtBy("splits", seed: 6, seedsMax: 100)]
    [Patch("AppendSequencer", "«»if (!partition.IsPlain && AnswerAtGate(",
        "if (partition.Splits.IsSplit && !view.IsControl && AnswerForSplits(request, null) is { } moved) "
        + "{ answer = moved; return true; }")]
    RefuseStoredRetry,

    /// <summary>Existing groups get no offsets in the children.</summary>
    [CaughtBy("idle parent", seed: 1, seedsMax: 10)]
    [Patch("SplitSql", "groups.Union(readers)", "groups.Take(0)")]
    [Patch("JoinedEnds", "c.Child >= _partitionsAtJoin[topic.Id]", "false")]
    ChildWithoutOffset,

    /// <summary>The coordinator assigns a child before the group has finished the parent.</summary>
    [CaughtBy("splits", seed: 15, seedsMax: 100)]
    [Patch("ChildJudge", "positions.GetValueOrDefault(split.Parent)", "long.MaxValue")]
    AssignChildEarly,

    /// <summary>A parent does not wait for the producers that were refused.</summary>
    [CaughtBy("slow retry", seed: 1, seedsMax: 10)]
    [Patch("PartitionSplits", "if («awaitsRetry»)", "false")]
    ForgetRefusedProducer,

    /// <summary>A group must commit beyond the markers at the end of a parent.</summary>
    [CaughtBy("idle parent", seed: 1, seedsMax: 10)]
    [Patch("ChildJudge", "!filter.Hides(batches.Current)", "true")]
    WaitForMarker,

    // Where features meet

    /// <summary>A mirror does not compare its last record with the source.</summary>
    [CaughtBy("mixed without queues", seed: 30, seedsMax: 400)]
    [Patch("HistoryCheck", "found == Likeness.Other", "false")]
    [Patch("HistoryCheck", "found is Likeness.Same or Likeness.Removed or Likeness.Shorter", "true")]
    SkipFingerprint,

    /// <summary>Answers Kafka's acks=1 before the batch is durable, although the topic has no asynchronous writes.</summary>
    [CaughtBy("mixed without queues", seed: 1, seedsMax: 10)]
    [Patch("DurabilityRules", "config.HasAsyncWrites", "true")]
    AnswerKafkaAcksOneEarly,

    /// <summary>A region that has come back from a copy writes under its stored replica id.</summary>
    [CaughtBy("mixed without queues", seed: 1, seedsMax: 100)]
    [Patch("ReplicaIds", "config.Merge != MergeKind.Lww", "false")]
    [Patch("ReplicaIds", "r.Replica == lost", "false")]
    TrustCopiedRegion,

    /// <summary>The check of a node does not count the copies of objects.</summary>
    [CaughtBy("mixed wipes", seed: 14, seedsMax: 40)]
    [Patch("StopCheck", "CheckCopies(node)", "null")]
    WipeWithoutCopies,

    /// <summary>A mirror does not take the paused cleanup of its source.</summary>
    [CaughtBy("mixed without queues", seed: 13, seedsMax: 100)]
    [Patch("FollowedSettings", "setting.Name is TopicConfig.PartitionerName or TopicConfig.CleanupPausedName",
        "setting.Name is TopicConfig.PartitionerName")]
    IgnorePausedCleanup,

    /// <summary>A reset or a failback drops the offsets of local groups.</summary>
    [CaughtBy("mixed without queues", seed: 28, seedsMax: 200)]
    [Patch("MirrorRestarts", "?? topic, ct, «kept»);", "null")]
    DropOffsetsAtReset,

    /// <summary>A planned promotion does not wait for the schemas.</summary>
    [CaughtBy("mixed without queues", seed: 5, seedsMax: 300)]
    [Patch("Promoter", "await schemas.CatchUpAsync(mirror.Link, mirror.Source, mirror.Topic, ct)", "null")]
    PromoteWithoutSchemas,

    /// <summary>A new group starts a child where it ends when the group gets it.</summary>
    [CaughtBy("mixed without queues", seed: 18, seedsMax: 100)]
    [Patch("ChildGate", "_joined?.Find(child)", "null")]
    ForgetJoinedEnd,

    /// <summary>A reset or a failback replaces a topic that members of a group still read.</summary>
    [CaughtBy("mixed without queues", seed: 11, seedsMax: 200)]
    [Patch("MirrorRestarts", "StoredReaders.Reads(g, topic.Name)", "false")]
    RestartUnderMembers,

    /// <summary>A node that a rolled-back majority contradicts names no loss, and asks for an empty folder.</summary>
    [CaughtBy("mixed snapshots", seed: 1, seedsMax: 40)]
    [Patch("RosterBook", "$\"{problem} {advice}\"",
        "problem == Verdicts.Contradicted ? NodeRefusedException.StartAnew : problem + ' ' + advice")]
    FollowRolledBackNodes,

    /// <summary>A queue has Kafka's defaults, however it was created.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("QueueServices", "QueueRules.Of(Cluster.Settings.Groups, group, known)",
        "new QueueRules(Cluster.Settings.Groups.Of(group))")]
    IgnoreQueueDefaults,

    /// <summary>A queue delivers a scheduled record at once.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("RecordAdmission", "rules.DelayMaxMs > 0", "false")]
    IgnoreSchedules,

    /// <summary>A mirror copies the start offsets of a queue without its settings.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("QueueSettingsCopier", "!snapshot.HasQueues", "true")]
    MirrorWithoutQueueSettings,

    /// <summary>A mirror copies the start offsets of a queue without its dead records.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("DeadRecordCopier", "services.KnowsCopiedDead()", "false")]
    MirrorWithoutDeadRecords,

    /// <summary>A deleted topic leaves the groups and settings of its queues.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("SqlMetadataStore", "QueueSettingSql.Release(s, topic)", "true")]
    KeepQueueSettingsOfDeletedTopic,

    /// <summary>An undeleted topic has its queues without their settings.</summary>
    [CaughtBy("mixed failovers", seed: 1, seedsMax: 20)]
    [Patch("QueueCopySql", "QueueSettingSql.Unpack(session, group, branch);", "")]
    UndeleteWithoutQueueSettings,

    // Queues

    /// <summary>A server loads a queue without its lease, and keeps the version.</summary>
    [CaughtBy("late queue load", seed: 1, seedsMax: 10)]
    [Patch("QueueSql", "throw new BrokerException(BrokerErrorCode.NotLeader, \"Another server leads the partition now. Retry.\");",
        "")]
    [Patch("QueueSql", "$\"UPDATE queue_partitions SET version = version + 1 WHERE {OnePartition}\"",
        "$\"UPDATE queue_partitions SET version = version WHERE {OnePartition}\"")]
    LoadWithoutFence,

    /// <summary>A server stores a queue's write whatever its version.</summary>
    [CaughtBy("late renewal", seed: 2, seedsMax: 10)]
    [Patch("QueueSql", "«»int[] order =",
        "writes = [.. writes.Select(w => w with { Row = w.Row with { Version = List(session, w.Row.Group, null)[0].Version } })];")]
    WriteWithoutVersion,

    /// <summary>A server begins the versions of each queue at 0.</summary>
    [CaughtBy("recreated queue", seed: 1, seedsMax: 10)]
    [Patch("QueueServices", "ports.Random.NextDouble()", "0")]
    VersionFromZero,

    /// <summary>A server keeps a queue's state after a write with an unknown outcome.</summary>
    [CaughtBy("failed queue writes", seed: 1, seedsMax: 10)]
    [Patch("QueuePartition", "failure is not null", "failure?.Code == BrokerErrorCode.NotLeader")]
    [Patch("QueuePartition", "_stored.Version + «1»", "failure is null ? 1 : 0")]
    KeepStateAfterTimeout,

    /// <summary>A server confirms an accept before it is stored.</summary>
    [CaughtBy("failed queue writes", seed: 1, seedsMax: 10)]
    [Patch("QueueLeader", "«»committer.Start();", "Array.Clear(commits, 0, settled.Length);")]
    AcceptBeforeCommit,

    /// <summary>A server delivers a record before its count is stored.</summary>
    [CaughtBy("failed queue writes", seed: 1, seedsMax: 10)]
    [Patch("QueueLeader", "«»committer.Start();", "Array.Clear(commits, settled.Length, call.Partitions.Count);")]
    TakeBeforeCommit,

    /// <summary>A server ends all locks when it loads a queue.</summary>
    [CaughtBy("late renewal", seed: 1, seedsMax: 10)]
    [Patch("PageFormat", "now.Monotonic + «leftMs»", "0")]
    ForgetHolders,

    /// <summary>A server starts all locks anew when it loads a queue.</summary>
    [CaughtBy("restarted lock", seed: 1, seedsMax: 10)]
    [Patch("PageFormat", "Math.Max(GraceMs, number - now.Wall)", "range.LockMs")]
    RestartLocks,

    /// <summary>A server lets a record that is not due block its key.</summary>
    [CaughtBy("scheduled key", seed: 1, seedsMax: 10)]
    [Patch("QueueState", "range is { HasKey: true, IsScheduled: false }", "range.HasKey")]
    ScheduleBlocksKey,

    /// <summary>A server forgets the dead records that the log has lost.</summary>
    [CaughtBy("expired jobs", seed: 1, seedsMax: 10)]
    [Patch("QueueState", "«»ExpireReady(logStart, getsLetters);", "Dead.Discard(0, logStart);")]
    ForgetDeadRecords,

    /// <summary>A server deletes an unfinished record before its letter has a copy.</summary>
    [CaughtBy("expired jobs", seed: 1, seedsMax: 10)]
    [Patch("QueueExpiry", "!queue.WritesExpired", "true")]
    ExpireBeforeLetter,

    /// <summary>A server confirms a renewal without a write.</summary>
    [CaughtBy("late renewal", seed: 2, seedsMax: 10)]
    [Patch("QueuePages", "«»Note(page, range, isChange);",
        "isChange &= whole.State != RangeState.Held || range.State != RangeState.Held;")]
    [Patch("QueuePartition", "settlement.Acknowledgements.Count > 0",
        "settlement.Acknowledgements is not [{ Type: AcknowledgeType.Renew }]")]
    RenewFromMemory,

    /// <summary>A server keeps a cursor that the log has lost.</summary>
    [CaughtBy("shortened queue", seed: 1, seedsMax: 10)]
    [Patch("LedQueues", "epoch == writer.Epoch", "true")]
    CursorBeyondLog,

    /// <summary>A server keeps only the first open range of a queue.</summary>
    [CaughtBy("queues", seed: 2, seedsMax: 300)]
    [Patch("LedQueues", "state.Cut(«end»)", "state.Pages.Find(RangeKind.Open)?.End ?? end")]
    DropRanges,

    /// <summary>A server takes offsets that its response lacks.</summary>
    [CaughtBy("queues", seed: 5, seedsMax: 300)]
    [Patch("PartitionTake", "«»_held.Clear();", "end = long.MaxValue;")]
    [Patch("PartitionTake", "4 * taken < view.RecordCount", "false")]
    TakeBeyondResponse,

    /// <summary>A server lets any worker settle a held record.</summary>
    [CaughtBy("queues", seed: 1, seedsMax: 300)]
    [Patch("Settling", "SessionHolder.AreOneMember(range.Holder, settlement.Holder)", "true")]
    [Patch("Settling", "range.Holder == settlement.Holder", "true")]
    SettleWithoutHolder,

    /// <summary>A server does not count the deliveries of a closed session.</summary>
    [CaughtBy("queues", seed: 6, seedsMax: 300)]
    [Patch("Settling", "«»EndSession(state, settlement);",
        "foreach (var r in state.Pages.All(RangeKind.Held)) "
        + "{ if (r.Holder == settlement.Holder) { state.Pages.Put(r with { Deliveries = (byte)(r.Deliveries - 1) }); } }")]
    RefundOnClose,

    /// <summary>An orderly close uses up a last delivery.</summary>
    [CaughtBy("share members", seed: 3, seedsMax: 20)]
    [Patch("Settling", "range.Sparings < SparingsMax", "false")]
    KillAtClose,

    /// <summary>Each member of a share group gets all partitions.</summary>
    [CaughtBy("share members", seed: 1, seedsMax: 10)]
    [Patch("ShareGroup", "ByTopic(«member.Target», member.Profile.Topics)",
        "Flatten(Queues.Values.Select(queue => queue.Partitions)).ToList()")]
    AssignAllPartitions,

    /// <summary>A server sends a last delivery together with other records.</summary>
    [CaughtBy("queues", seed: 3, seedsMax: 300)]
    [Patch("PartitionTake", "deliveriesLeft == 1", "false")]
    LastDeliveryInBatch,

    /// <summary>A server lets a record pass one of its key that waits.</summary>
    [CaughtBy("queues", seed: 19, seedsMax: 300)]
    [Patch("KeyLines", "IsBlocked = «hasOlder»", "hasOlder && At(line.Head) is not { State: RangeState.Ready, Time: > 0 }")]
    PassWaitingRecord,

    /// <summary>A server frees ordered records when a connection breaks.</summary>
    [CaughtBy("queues", seed: 7, seedsMax: 300)]
    [Patch("Settling", "!isOrderly && state.Rules.IsOrdered", "false")]
    ReleaseOnDisconnect,

    /// <summary>A server begins key order without the keys of the open records.</summary>
    [CaughtBy("queues", seed: 4, seedsMax: 300)]
    [Patch("QueueState", "Pages.RecordsOf(RangeKind.Unhashed) == 0", "true")]
    OrderWithoutHashes,

    /// <summary>A server delivers by a wall clock that has jumped.</summary>
    [CaughtBy("distant schedule", seed: 1, seedsMax: 10)]
    [Patch("QueueServices", "_clock.ReadWithoutJump()", "Clock.GetUtcNow()")]
    TrustWallClock,

    /// <summary>A server makes a record dead before its letter is durable.</summary>
    [CaughtBy("lost letter", seed: 1, seedsMax: 10)]
    [Patch("DeadLetters", "«»await routes.AskLeaderAsync(", "Bury(queue, letters);")]
    DeadBeforeLetter,

    /// <summary>A server redrives a finished record.</summary>
    [CaughtBy("lost letter", seed: 1, seedsMax: 10)]
    [Patch("QueueLeader", "«»records = change(queue.State.Dead);",
        "if (queue.State.Counts == default) { queue.State.Pages.Add(new(0, 1, RangeState.Ready)); }")]
    RedriveFinished,

    /// <summary>A server finds the latest offset only at the first take.</summary>
    [CaughtBy("queue starts", seed: 1, seedsMax: 10)]
    [Patch("QueueRequests", "«»log.RequireEnd(", "return -1;")]
    [Patch("LedQueues", "«»QueueState state =", "if (row.Cursor < 0) { row = row with { Cursor = writer.Describe().HighWatermark }; }")]
    ResolveLatestLate,

    /// <summary>A server begins the queue of an added partition at its end.</summary>
    [CaughtBy("queue starts", seed: 1, seedsMax: 10)]
    [Patch("QueueSql", "(claim.Partition.Partition, «0»)", "-1")]
    [Patch("LedQueues", "«»QueueState state =", "if (row.Cursor < 0) { row = row with { Cursor = writer.Describe().HighWatermark }; }")]
    NewPartitionAtLatest,

    /// <summary>A server adds the row of a deleted queue when it loads.</summary>
    [CaughtBy("queue starts", seed: 1, seedsMax: 10)]
    [Patch("QueueSql", "«»if (session.Scalar($\"SELECT 1 FROM queue_p",
        "Add(session, claim.Group, claim.Partition.Topic, [(0, 0)], claim.NewVersion);")]
    LoadRevivesQueue,

    /// <summary>A server resets a queue, and keeps its versions.</summary>
    [CaughtBy("queue starts", seed: 1, seedsMax: 10)]
    [Patch("QueueAdminSql", "«»session.Execute($\"UPDATE queue_partitions SET version",
        "session.Execute(\"UPDATE queue_partitions SET version = version - 1\");")]
    ResetWithoutFence,

    /// <summary>A server takes at each leader for which a long poll waits.</summary>
    [CaughtBy("queues", seed: 61, seedsMax: 300)]
    [Patch("LongPoll", "await routes.AskAsync(leader, call, ct);",
        "await routes.AskAsync(leader, call, default); "
        + "if (first.Task.IsCompleted) { await routes.AskAsync(leader, call with { Wait = null, Take = request.Terms }, default); }")]
    TakeWhileWaiting,

    /// <summary>A server delivers the records of aborted transactions.</summary>
    [CaughtBy("queues", seed: 2, seedsMax: 300)]
    [Patch("FetchedBatches", "fetch.Aborted", "fetch.Aborted.Take(0).ToList()")]
    DeliverAborted,

    /// <summary>A server takes from a split's child before its parent is finished.</summary>
    [CaughtBy("queues", seed: 11, seedsMax: 300)]
    [Patch("QueuePartition", "«WaitsForAncestors» &&", "false")]
    TakeChildEarly,

    /// <summary>A server lets a record expire before it is due.</summary>
    [CaughtBy("distant schedule", seed: 1, seedsMax: 10)]
    [Patch("QueuedRecords", "Math.Max(extra, delayMs)", "0")]
    ExpireScheduled,

    /// <summary>A server exports the queues after a checkpoint's uploads.</summary>
    [CaughtBy("restored queue", seed: 1, seedsMax: 10)]
    [Patch("TableExport", "Array.ForEach(«Progress»,", "Progress[..1]")]
    [Patch("TableExport", "Progress.Contains(t.Name)", "t.Name == Progress[0]")]
    QueuesAfterFlush,

    // Leaks that only the audit of leftovers notices

    /// <summary>The collector notes an object as deleted without deleting it.</summary>
    [CaughtBy("mixed without queues", seed: 1, seedsMax: 10)]
    [Patch("ObjectCollector", "await _objects.DeleteAsync(pending.Key, ct);", "")]
    LeakObjects,

    /// <summary>The metadata keeps the groups of deleted topics until the next start.</summary>
    [CaughtBy("mixed without queues", seed: 1, seedsMax: 10)]
    [Patch("LeftoverSweep", "await store.ForgetDeletedGroupsAsync(gone, ct);", "")]
    LeakRows,

    /// <summary>The node log keeps the last index of a deleted topic's group.</summary>
    [CaughtBy("mixed without queues", seed: 1, seedsMax: 10)]
    [Patch("LogWriter", "_lastIndexes.Remove(_ended[i]);", "")]
    LeakMemory,
}

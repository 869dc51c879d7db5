using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The code of each <see cref="EngineBreak"/>. Helpers that the replacements call are in <c>Patching/Mutant.cs.txt</c>.</summary>
internal static class EnginePatches
{
    /// <summary>The patches in the order in which they are applied.</summary>
    public static IReadOnlyList<Patch> All { get; } =
    [
        // The node log
        new(AcknowledgeBeforeSync, "LogWriter", "«»await WriteAsync(file, offset, batches);", "CompleteBuilt();"),
        new(RecoverWithoutSync, "LogRecoverer", "copyAll ? 0 : scanner.Proven", "scanner.End"),
        new(CutBelowDurable, "LogRecoverer", "copyAll ? 0 : scanner.Proven", "scanner.Proven"),
        new(CutBelowDurable, "LogRecoverer", "Math.Min(«copied», start)", "Math.Max(0, copied - LogLayout.BlockBytes)"),
        new(TakeDamageForTornEnd, "LogRecoverer", "scanner.Verdict >= NodeLogVerdict.Corrupt", "false"),
        new(TakeTornEndForDamage, "LogRecoverer", "scanner.Verdict >= NodeLogVerdict.Corrupt", "scanner.Verdict >= NodeLogVerdict.Torn"),
        new(TrustLogFiles, "LogFileSet", "«»CheckComplete(names, ledger);",
            "if (ledger is { } entry) { ledger = entry with { First = 1, Last = 0, Synced = 0 }; }"),

        // Appends
        new(AcknowledgeUnsequenced, "AppendSequencer", "«»switch (services.Admission.Admit(",
            "if (request.Acks == Acks.Leader) { answer = Task.FromResult(Acknowledge(log.End, view.RecordCount, -1)); return true; }"),
        new(ServeAboveHighWatermark, "AppendSequencer", "«»CountSequenced(count, stored.Length);", "log.Show(log.End, stored.Length);"),
        new(AdvanceSequenceBeforeDurability, "AppendSequencer", "pending.BaseOffset == originalOffset", "false"),
        new(AnswerDuplicateWithNewOffset, "AppendSequencer", "AnswerDuplicate(original, count, request.Acks)",
            "Task.FromResult(Acknowledge(log.End, count, -1))"),
        new(ForgetRefusedSequences, "AppendSequencer", "earlier = «stamp.MarkerNumber is not null» ?", "true"),
        new(ForgetRefusedSequencesWithTheLease, "LedPartitions", "«»PartitionWriter next = Create(", "_refused.TryRemove(lease.Partition, out _);"),
        new(CheckSequenceBeforeAdmission, "AppendSequencer", "check != SequenceCheck.OldEpoch", "false"),
        new(CallSequencedBatchesRefused, "PartitionWriter.Refusing", "error == BrokerErrorCode.UnknownTopic", "true"),
        new(StartSequencesAtZero, "AppendSequencer", "request is { Verdict: not null, Transaction.AddsPartition: true }", "true"),
        new(AppendOverdueAgain, "AppendSequencer", "«»append.Refuse(answer);",
            "if (append.Stamp is null && !append.Answer.IsCompleted) { Mutant.Overdue.Enqueue(append); }"),
        new(AppendOverdueAgain, "AppendSequencer", "«»\n    }\n\n    /// <summary>Drops all batches that are not durable.",
            "while (Mutant.Overdue.TryDequeue(out var a)) { Sequence(new AppendRequest(partition.Partition, a.Batch, Acks.None), a.Count, null); }"),
        new(SnapshotWithPendingState, "PartitionWriter.Tiering", "«»Task earlier = _lastUpload;",
            "state = state with { Snapshot = _producers.Snapshot(sequenced: true, expiredBeforeMs) };"),

        // Uploads
        new(ReuseObjectKey, "SegmentPut", "services.Random.NextGuid()", "Mutant.IdOf(slices[0])"),
        new(JudgeUploadsByTotalTime, "SegmentPut", "segment.Content, «limit»,", "null"),
        new(CommitNewestCopy, "SegmentPut", "segment = «Build()»;", "Mutant.NoteNewest(this, Build())"),
        new(CommitNewestCopy, "SegmentPut", "End(limit, «segment», error: null);", "Mutant.NewestOf(this)"),
        new(DropFailedUpload, "SliceUpload", "slices.Count, error.Message);«»",
            "return new ObjectCommit(services.Random.NextGuid(), \"\", 0, slices[0].Partition.Holder, []);"),
        new(RetryCommitUnderNewId, "SliceUpload", "open.ObjectId, e.Message);«»", "return false;"),
        new(TrimBeforeCommit, "SliceUpload", "slices[i].Upload = (beganAt, endedAt);«»",
            "slices[i].Partition.Durability.Release(services.NodeLog, slices[i].Partition.Group, slices[i].EndOffset);"),
        new(CommitOutOfOrder, "SliceUpload", "await slices[i].Earlier;", ""),
        new(CommitAfterFencedSlice, "SliceUpload", "slices[i].Partition.IsOpen", "true"),

        // Reads
        new(SkipTheReadBarrier, "LinearizableReads",
            "«»IReadOnlyDictionary<TopicPartition, Lease> rows = await barrier.ReadAsync([writer.Partition], ct);", "return;"),
        new(SkipTheReadBarrier, "LinearizableReads", "«»IReadablePartition?[] writers = new", "return null;"),
        new(StableOffsetTooHigh, "PartitionLog", "Transactions.FirstOpenBelow(HighWatermark)", "null"),
        new(CutAbortedList, "AbortedFinder", "«»aborted?.Sort(", "aborted = aborted?.FindAll(a => a.FirstOffset >= offset);"),
        new(ForgetStoredAborts, "AbortedFinder", "if («offset < knownFrom»)", "false"),

        // Moves and API servers
        new(ReleaseBeforeCommit, "HandOver", "if («canWrite»)", "false"),
        new(AppendWhileMoving, "HandOver", "partitions.ForEach(static p => p.Hold());", ""),
        new(SendClientsAwayTooEarly, "HandOver", "await AwaitSuccessorAsync(waiting, successor, me, ct)", "0"),
        new(KeepEverything, "LeaseKeeper", "History.Observe(view, _assigned);«»",
            "if (view.Find(leadership.Incarnation) is { } self) { _assigned = _assigned.Keys.ToDictionary(p => p, _ => self); }"),
        new(OvertakeInLanes, "ForwardLane", "if («_isStopped» ||", "false"),
        new(ForwardUnknownAgain, "ForwardLane", "new RecordBatchView(append.Request.Batch.Span).HasProducerId", "true"),
        new(OvertakeReferences, "ForwardLane", "if («_backlog is { IsEmpty: false }»)", "false"),
        new(AskGroupsTwice, "Forwarder", "return await peers.AskGroupAsync(coordinator, call, ct);",
            "try { return await peers.AskGroupAsync(coordinator, call, ct); }"
            + " catch (BrokerException e) when (e.Code == BrokerErrorCode.TimedOut)"
            + " { return await peers.AskGroupAsync(coordinator, call, ct); }"),
        new(TakeAfterRefusal, "PeerRequests", "!lane.TryEnter(append)", "!lane.TryEnter(append) && false"),
        new(NoticeBeforeCommit, "PeerRequests", "«»now = now with { LogEndOffset =", "now = now with { HighWatermark = now.LogEndOffset };"),
        new(TrustReferences, "AppendSequencer", "if («!isInOrder» ||", "false"),
        new(CommitReferencesWithoutProducers, "PartitionWriter.References", "«»Task earlier = _lastUpload;",
            "state = new SealedState(Producers.ProducerSnapshot.Empty, []);"),

        // Consumer groups
        new(LoseGroupCommit, "GroupOffsets", "«»return StoreAsync(group, outcomes, valid, transaction);",
            "_ = StoreAsync(group, [.. outcomes], valid, transaction); return Task.FromResult<IReadOnlyList<BrokerErrorCode>>(outcomes);"),
        new(AssignBeforeRevocation, "PartitionOwners", "< targetEpoch ? 1 : 0;«»", "Release(lost);"),
        new(StoreOnlyGroupEpochs, "AssignedGroup", "HasChanged |= Owners.Reconcile(member, owned, TargetEpoch);",
            "Owners.Reconcile(member, owned, TargetEpoch);"),
        new(StoreOnlyGroupEpochs, "HeartbeatMembers", "group.HasChanged |= tells;", ""),
        new(KeepSilentMembers, "AssignedGroup", "«»Log.MemberRemoved(services.Logger, _shown, member.Id, why);",
            "(member.SessionDue, member.RevokeDue, member.StepDue) = (long.MaxValue, long.MaxValue, long.MaxValue); continue;"),
        new(ConvertWithoutOwners, "ProtocolSwitch", "«ClassicFormat.Resolve(named, services.Topics)».Distinct()", "[]"),
        new(ConvertWithoutOwners, "ProtocolSwitch", "ClassicFormat.Resolve(subscribed.Owned, services.Topics)", "[]"),

        // Transactions
        new(ForgetOpenTransactions, "PartitionLog", "Transactions { get; } = new(«lease»);", "lease with { OpenTransactions = [] }"),
        new(AppendOutsideTransactions, "AppendSequencer", "idempotent && «!view.IsControl» &&", "false"),
        new(RepeatMarkers, "AppendSequencer", "«»if (check == SequenceCheck.Next ||",
            "if (stamp.MarkerNumber is not null) { return AdmissionOutcome.Admitted; }"),
        new(WriteMarkersBeforeDeciding, "TransactionRows", "«»if (!await TryStoreAsync(open, ended,", "await markers.TryFinishAsync(ended, ct);"),
        new(ShowOffsetsOfAbortedTransaction, "TransactionRows", "publishes: «ended.IsCommitted»", "true"),
        new(KeepEpochOfFencedProducer, "ProducerRequests", "row.Bump(mayContinue: present is not null)",
            "present is null ? row : row.Bump(mayContinue: true)"),
        new(NeverFinishAfterTakeOver, "TransactionScan", ": «!markers.HasFinished(listed)»;", "false"),

        // Compaction
        new(DropTombstonesEarly, "BatchFilter", "CompactionPolicy.TombstonesDueAt(stamped, config) <= nowMs", "stamped is not null"),
        new(CompactBeyondKeyMap, "BatchFilter", "bool stays = «record.Offset >= End» ||", "false"),
        new(CompactBeyondKeyMap, "BatchFilter", "_keys.Find(record.Key.Span) <= «record.Offset»", "record.Offset >= End ? -1 : record.Offset"),
        new(SkipKeysOfFullMap, "BatchFilter", "«»End = record.Offset;", "continue;"),
        new(CompareKeyPrefixes, "BatchFilter", "_keys.TryPut(«record.Key.Span»,", "Mutant.PrefixOf(record.Key.Span)"),
        new(CompareKeyPrefixes, "BatchFilter", "_keys.Find(«record.Key.Span»)", "Mutant.PrefixOf(record.Key.Span)"),
        new(MapAbortedRecords, "BatchFilter", "isDirty && «!aborted.Contains(batch)»", "true"),
        new(CompactWithoutProducers, "CompactionPass", "_output.Finish(), «producers»)", "ProducerSnapshot.Empty"),
        new(CompactOpenTransactions, "Compactor", "await metadata.ReadStableOffsetAsync(writer.Partition, ct)", "end"),

        // Collection, and the owner of the bucket
        new(CollectYoungOrphan, "OrphanScan", "stored.LastModified < newest", "true"),
        new(CollectWithoutTombstone, "ObjectCollector", "«»if (await _manifest.TombstoneAsync(id, orphan.Key,",
            "await _objects.DeleteAsync(orphan.Key, ct); continue;"),
        new(CollectReplacedOrphan, "OrphanSorter", "options.OrphanRetention > TimeSpan.Zero", "false"),
        new(CheckEraBeforeListing, "ObjectCollector", "«»IReadOnlyList<PendingObject> due = await _manifest.ListPendingDeletesAsync(",
            "if (await MayChangeBucket(ct)) { return await _manifest.ListPendingDeletesAsync(_options.DeleteDelay, PageObjects, ct); }"),
        new(TakeOverLiveBucket, "TakeOver", "!plan.Newest!.IsStopped", "false"),
        new(ClaimNextNumber, "TakeOver", "OwnerServices.NextEra(highest)", "highest + 1"),
        new(TrustShorterLog, "OwnerGuard", "if («end < committed»)", "false"),
        new(TrustNewTimeline, "Milestones", "=> «state.QuietFor is not null» &&", "false"),

        // Restores
        new(ReplayFencedUpload, "PartitionReplay", "slice.Slice.Epoch >= _log.Epoch", "true"),
        new(ReplayFencedUpload, "PartitionReplay", "rivals.OrderByDescending(s => «s.Slice.Epoch»)", "-s.Slice.Epoch"),
        new(ReplayWithoutAborts, "PartitionReplay", "transactions = «isLater» ?", "false"),
        new(CutWithoutMarkers, "CutMarkers", "await WriteMarkersAsync(partition, verdicts);", ""),
        new(MatchByProducerOnly, "CutMarkers", "await IsDecidedAsync(partition, open, ended, verdict)", "verdict.Number > 0"),

        // The nodes of a Raft cluster
        new(ApplyStaleRecording, "ReplicatedTables", "recording.Predecessor == _head", "true"),
        new(ApplyStaleRecording, "ReplicatedTables", "_head == head && !_isClosed", "true"),
        new(ReadWithoutRaftBarrier, "RaftSqlExecutor", "await _group.ReadBarrierAsync(CancellationToken.None);", ""),
        new(SkipEmptyRecordings, "RaftSqlExecutor", "await ProposeAsync(recording.Encode(), ct)",
            "recording.Statements.Count == 0 ? null : await ProposeAsync(recording.Encode(), ct)"),
        new(RecordUnorderedLimit, "Recorder", "new(«command.CommandText», [",
            "command.CommandText.StartsWith(\"DELETE FROM segments\") ? \"DELETE FROM segments WHERE rowid IN (SELECT rowid FROM segments LIMIT 1)\" : command.CommandText"),
        new(RecordUnorderedLimit, "Recorder", "_texts.Add(text.Sql, text);", "_texts.Add(command.CommandText, text);"),
        new(TakeLateBatch, "MetadataDesk", "head.Term != term || head.Number <= _senders.GetValueOrDefault(head.Sender).Number", "false"),
        new(KeepFormerClock, "NewLeaderSql", "ResetClocks(session);", ""),
        new(SnapshotWithoutSync, "MetadataMachine", "SnapshotOf(«tables.Sync()»)", "tables.Applied"),
        new(AcceptSnapshotWithoutFile, "MetadataMachine", "tables.Applied >= IndexOf(snapshot)", "true"),
        new(AcknowledgeFirstCopy, "CopyWrite", "stored >= shape.CopiesMin", "stored >= 1"),
        new(ForgetRowBeforeFile, "CopyHolder", "Marked })\n        {\n            «await Files.DeleteAsync(key, ct);»", ""),
        new(DropCopyWithoutCounting, "CopyPlan", "«live.Length == wanted» ?", "false"),
        new(DropCopyWithoutCounting, "CopySql", "live.Contains(row.Node)) >= «wanted»", "0"),
        new(DeleteUnknownFiles, "CopySql", "_ => «!isMarked»,", "known is not null"),
        new(TakeSilenceForDamage, "CopyReader", "e is not ObjectNotFoundException", "false"),
        new(TrustCachedRows, "CopyReader", "await FindAsync(key, ct)", "_cached.GetValueOrDefault(key) ?? await FindAsync(key, ct)"),
        new(RepairWithoutChecksum, "CopyCalls", "await TryReadWholeAsync(source, content, ct)",
            "await TryReadWholeAsync(source, content, ct) | true"),
        new(FillTheReserve, "CopyHolder", "folder.FreeBytes - bytes >= book.Options.ReservedBytes", "true"),
        new(LeaveWithOnlyCopies, "Steward", "if («mayLeave» &&", "true"),
        new(LeaveWithOnlyCopies, "Steward", "CopySql.IsNeeded(session, id, roster.Shape.Copies, givesUp)", "false"),
        new(LeaveWithOnlyCopies, "CopyPlan", "sound.Any(n => n.IsLive)", "sound.Any(n => n.IsReady)"),
        new(EnterBeforeRaft, "NodeStart", "if («_book.Id != 0»)", "false"),
        new(RestartAfterLostLog, "MetadataReplica", "_book.Condemn(Explain(cause), _book.DamageAdvice);", "_tasks.Fail(cause);"),
        new(ReuseNodeId, "NodeDesk", "RosterSql.NextId(session)", "asked?.Id ?? RosterSql.NextId(session)"),
        new(FoundWithoutAllSeeds, "Arrival", "isFirst && «obstacle is null»", "true"),
        new(FoundWithoutSnapshot, "Founding", "Snapshot.Create(«tables.Applied», Term", "0"),
        new(FoundWithoutSnapshot, "Founding", ", «Term», new Membership", "0L"),
        new(RecoverWithOldNumbers, "Recovery", "_book.Cluster.Id, «long.MaxValue»", "long.MinValue"),
        new(RecoverInSameGeneration, "Recovery", "Cluster = «new(record.Cluster.Id, generation, record.Id)»", "record.Cluster"),
    ];
}

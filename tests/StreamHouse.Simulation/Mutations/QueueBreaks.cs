using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of queues.</summary>
internal static class QueueBreaks
{
    private const string StartAtEnd = "if (row.Cursor < 0) { row = row with { Cursor = writer.Describe().HighWatermark }; }";

    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(LoadWithoutFence, "QueueSql", "throw new BrokerException(BrokerErrorCode.NotLeader, \"Another server leads the partition now. Retry.\");",
            ""),
        new(LoadWithoutFence, "QueueSql", "$\"UPDATE queue_partitions SET version = version + 1 WHERE {OnePartition}\"",
            "$\"UPDATE queue_partitions SET version = version WHERE {OnePartition}\""),
        new(WriteWithoutVersion, "QueueSql", "«»int[] order =",
            "writes = [.. writes.Select(w => w with { Row = w.Row with { Version = List(session, w.Row.Group, null)[0].Version } })];"),
        new(VersionFromZero, "QueueServices", "ports.Random.NextDouble()", "0"),
        new(KeepStateAfterTimeout, "QueuePartition", "failure is not null", "failure?.Code == BrokerErrorCode.NotLeader"),
        new(KeepStateAfterTimeout, "QueuePartition", "_stored.Version + «1»", "failure is null ? 1 : 0"),
        new(AcceptBeforeCommit, "QueueLeader", "«»committer.Start();", "Array.Clear(commits, 0, settled.Length);"),
        new(TakeBeforeCommit, "QueueLeader", "«»committer.Start();", "Array.Clear(commits, settled.Length, call.Partitions.Count);"),
        new(ForgetHolders, "PageFormat", "now.Monotonic + range.LockMs", "now.Monotonic"),
        new(RenewFromMemory, "QueuePages", "«»Note(page, range, isChange);",
            "isChange &= whole.State != RangeState.Held || range.State != RangeState.Held;"),
        new(RenewFromMemory, "QueuePartition", "settlement.Acknowledgements.Count > 0",
            "settlement.Acknowledgements is not [{ Type: AcknowledgeType.Renew }]"),
        new(CursorBeyondLog, "LedQueues", "epoch == writer.Epoch", "true"),
        new(DropRanges, "LedQueues", "state.Cut(«end»)", "state.Pages.Find(RangeKind.Open)?.End ?? end"),
        new(TakeBeyondResponse, "PartitionTake", "«»_held.Clear();", "end = long.MaxValue;"),
        new(TakeBeyondResponse, "PartitionTake", "4 * taken < view.RecordCount", "false"),
        new(SettleWithoutHolder, "Settling", "range.Holder != settlement.Holder", "false"),
        new(SettleWithoutHolder, "Settling", "range.Holder == holder", "true"),
        new(RefundOnClose, "Settling", "«»Apply(state, settlement.Holder, new",
            "foreach (var r in state.Pages.All(RangeKind.Held)) "
            + "{ if (r.Holder == settlement.Holder) { state.Pages.Put(r with { Deliveries = (byte)(r.Deliveries - 1) }); } }"),
        new(LastDeliveryInBatch, "PartitionTake", "deliveriesLeft == 1", "false"),
        new(PassWaitingRecord, "KeyLines", "IsBlocked = «hasOlder»", "hasOlder && At(line.Head) is not { State: RangeState.Ready, Time: > 0 }"),
        new(ReleaseOnDisconnect, "Settling", "!state.Rules.IsOrdered", "true"),
        new(OrderWithoutHashes, "QueueState", "Pages.RecordsOf(RangeKind.Unhashed) == 0", "true"),
        new(TrustWallClock, "QueueServices", "_clock.ReadWithoutJump()", "Clock.GetUtcNow()"),
        new(DeadBeforeLetter, "DeadLetters", "«»await routes.AskLeaderAsync(", "Bury(queue, letters);"),
        new(RedriveFinished, "QueueLeader", "«»records = queue.State.Redrive(",
            "if (queue.State.Counts == default) { queue.State.Pages.Add(new(offsets.First, 1, 0) { State = State.RangeState.Ready }); }"),
        new(ResolveLatestLate, "QueueRequests", "«»log.RequireEnd(", "return -1;"),
        new(ResolveLatestLate, "LedQueues", "«»QueueState state =", StartAtEnd),
        new(NewPartitionAtLatest, "QueueSql", "(claim.Partition.Partition, «0»)", "-1"),
        new(NewPartitionAtLatest, "LedQueues", "«»QueueState state =", StartAtEnd),
        new(LoadRevivesQueue, "QueueSql", "«»if (session.Scalar($\"SELECT 1 FROM queue_p",
            "Add(session, claim.Group, claim.Partition.Topic, [(0, 0)], claim.NewVersion);"),
        new(ResetWithoutFence, "QueueAdminSql", "«»session.Execute($\"UPDATE queue_partitions SET version",
            "session.Execute(\"UPDATE queue_partitions SET version = version - 1\");"),
        new(TakeWhileWaiting, "LongPoll", "await routes.AskAsync(leader, call, ct);",
            "await routes.AskAsync(leader, call, default); "
            + "if (first.Task.IsCompleted) { await routes.AskAsync(leader, call with { Wait = null, Take = request.Terms }, default); }"),
        new(DeliverAborted, "QueueReader", "fetch.Aborted", "fetch.Aborted.Take(0).ToList()"),
        new(TakeChildEarly, "QueuePartition", "«WaitsForAncestors» &&", "false"),
        new(ExpireScheduled, "ScheduledRecords", "Math.Max(extra, delayMs)", "0"),
        new(QueuesAfterFlush, "TableExport", "Array.ForEach(«Progress»,", "Progress[..1]"),
        new(QueuesAfterFlush, "TableExport", "Progress.Contains(t.Name)", "t.Name == Progress[0]"),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(LoadWithoutFence, "loads a queue without its lease, and keeps the version", "late queue load", 1, 10),
        DeliberateBreak.Engine(WriteWithoutVersion, "stores a queue's write whatever its version", "late renewal", 2, 10),
        DeliberateBreak.Engine(VersionFromZero, "begins the versions of each queue at 0", "recreated queue", 1, 10),
        DeliberateBreak.Engine(KeepStateAfterTimeout, "keeps a queue's state after a write with an unknown outcome", "failed queue writes", 1, 10),
        DeliberateBreak.Engine(AcceptBeforeCommit, "confirms an accept before it is stored", "failed queue writes", 1, 10),
        DeliberateBreak.Engine(TakeBeforeCommit, "delivers a record before its count is stored", "failed queue writes", 1, 10),
        DeliberateBreak.Engine(ForgetHolders, "ends all locks when it loads a queue", "late renewal", 1, 10),
        DeliberateBreak.Engine(RenewFromMemory, "confirms a renewal without a write", "late renewal", 2, 10),
        DeliberateBreak.Engine(CursorBeyondLog, "keeps a cursor that the log has lost", "shortened queue", 1, 10),
        DeliberateBreak.Engine(DropRanges, "keeps only the first open range of a queue", "queues", 2, 300),
        DeliberateBreak.Engine(TakeBeyondResponse, "takes offsets that its response lacks", "queues", 1, 300),
        DeliberateBreak.Engine(SettleWithoutHolder, "lets any worker settle a held record", "queues", 1, 300),
        DeliberateBreak.Engine(RefundOnClose, "does not count the deliveries of a closed session", "queues", 6, 300),
        DeliberateBreak.Engine(LastDeliveryInBatch, "sends a last delivery together with other records", "queues", 1, 300),
        DeliberateBreak.Engine(PassWaitingRecord, "lets a record pass one of its key that waits", "queues", 7, 300),
        DeliberateBreak.Engine(ReleaseOnDisconnect, "frees ordered records when a connection breaks", "queues", 9, 300),
        DeliberateBreak.Engine(OrderWithoutHashes, "begins key order without the keys of the open records", "queues", 4, 300),
        DeliberateBreak.Engine(TrustWallClock, "delivers by a wall clock that has jumped", "distant schedule", 1, 10),
        DeliberateBreak.Engine(DeadBeforeLetter, "makes a record dead before its letter is durable", "lost letter", 1, 10),
        DeliberateBreak.Engine(RedriveFinished, "redrives a finished record", "lost letter", 1, 10),
        DeliberateBreak.Engine(ResolveLatestLate, "finds the latest offset only at the first take", "queue starts", 1, 10),
        DeliberateBreak.Engine(NewPartitionAtLatest, "begins the queue of an added partition at its end", "queue starts", 1, 10),
        DeliberateBreak.Engine(LoadRevivesQueue, "adds the row of a deleted queue when it loads", "queue starts", 1, 10),
        DeliberateBreak.Engine(ResetWithoutFence, "resets a queue, and keeps its versions", "queue starts", 1, 10),
        DeliberateBreak.Engine(TakeWhileWaiting, "takes at each leader for which a long poll waits", "queues", 61, 300),
        DeliberateBreak.Engine(DeliverAborted, "delivers the records of aborted transactions", "queues", 2, 300),
        DeliberateBreak.Engine(TakeChildEarly, "takes from a split's child before its parent is finished", "queues", 11, 300),
        DeliberateBreak.Engine(ExpireScheduled, "lets a record expire before it is due", "distant schedule", 1, 10),
        DeliberateBreak.Engine(QueuesAfterFlush, "exports the queues after a checkpoint's uploads", "restored queue", 1, 10),
    ];
}

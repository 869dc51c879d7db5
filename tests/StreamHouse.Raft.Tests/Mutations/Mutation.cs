namespace StreamHouse.Raft.Tests.Mutations;

/// <summary>A rule of the core that is broken on purpose.</summary>
/// <param name="Name">What the broken core does wrong.</param>
/// <param name="SeedsMax">One of the seeds from 1 to this number must reveal it. 0 means that only its transcript does.</param>
/// <param name="KnownSeed">The first seed that revealed it when the table was last updated.</param>
/// <param name="Transcript">A transcript that must reveal it too.</param>
/// <param name="File">The source file of the core.</param>
/// <param name="Code">An expression or a statement that occurs once in the file. « and » mark it if the text includes its surroundings.</param>
/// <param name="Replacement">What runs instead.</param>
internal sealed record Mutation(string Name, int SeedsMax, int KnownSeed, string? Transcript, string File, string Code, string Replacement)
{
    public static Mutation[] All { get; } =
    [
        // Elections
        new("vote twice in a term", 20, 2, "paper/5.2-one-vote-per-term-even-after-a-restart",
            "Election", "bool isFree = «replica.Vote == request.From || (replica.Vote.IsNone && replica.Leader.IsNone)»;", "true"),
        new("forget the vote in a restart", 20, 1, "paper/5.2-one-vote-per-term-even-after-a-restart",
            "Replica", "«stored.HardState.Vote»);", "ReplicaId.None"),
        new("vote before the sync", 20, 1, "storage/votes-wait-for-the-disk",
            "Election", "_owed == default || «!replica.VoteIsSynced»", "false"),
        new("vote for an outdated log", 100, 17, "paper/5.4.1-a-pre-vote-does-not-replace-the-check-of-the-log",
            "Election", "!isFree || «CompareLog(request) < 0»", "false"),
        new("compare logs by length only", 200, 38, "paper/5.4.1-only-a-candidate-with-a-current-log-wins",
            "Election", "«request.LogTerm != Log.Entries.LastTerm» ?", "false"),
        new("count a vote of an earlier term", 0, 0, "elections/a-vote-of-an-earlier-term-does-not-count",
            "Election", "_votes != 0 && «grant.Term == replica.Term» ?", "true"),
        new("half of the voters are a majority", 20, 1, "paper/5.2-a-split-vote-is-tried-again",
            "Membership", "2 * BitOperations.PopCount(members & voters) > BitOperations.PopCount(voters)",
            "voters != 0 && 2 * BitOperations.PopCount(members & voters) >= BitOperations.PopCount(voters)"),
        new("a learner campaigns", 50, 12, "elections/a-learner-never-campaigns",
            "Election", "=> «replica.Membership.IsVoter(replica.Id)» &&", "replica.Membership.Contains(replica.Id)"),
        new("follow a leader of an earlier term", 20, 2, "paper/5.1-a-newer-term-ends-an-older-leadership",
            "Inbox", "if («message.Term < replica.Term»)", "false"),
        new("lead without a quorum", 0, 0, "elections/check-quorum-a-leader-that-can-only-send-is-replaced",
            "Leadership", "return «_replica.Membership.IsQuorum(heard)»;", "true"),
        new("give way to a rival for ever", 0, 0, "elections/a-rival-that-cannot-win-blocks-nobody",
            "Election", "&& «!_hasGivenWay» &&", "true"),
        new("a learner does not wake its leader", 1000, 16, "quiescing/a-restarted-learner-finds-its-leader",
            "Roles", "Election.AskForLeader();", ""),

        // Replication and storage
        new("commit an entry of an earlier term by counting", 20, 1, "paper/5.4.2-figure-8-an-old-entry-is-not-committed-by-counting",
            "Leadership", "if («index >= _firstIndex»)", "true"),
        new("the leader counts itself before its sync", 20, 1, "storage/the-leader-counts-itself-only-after-its-own-sync",
            "Leadership", "QuorumValue(«Log.Writes.SyncedIndex»,", "Log.LastIndex"),
        new("acknowledge before the sync", 20, 1, "storage/an-acknowledgement-waits-for-the-disk",
            "Follower", "Math.Min(_matched, Log.Writes.SyncedIndex)", "_matched"),
        new("acknowledge before the term is synced", 20, 1, null,
            "Follower", "isDue && «replica.VoteIsSynced»", "true"),
        new("keep acknowledgements across terms", 20, 4, "storage/an-acknowledgement-of-an-ended-term-is-dropped",
            "Roles", "Follower.OnNewTerm();", ""),
        new("count a write for entries that replaced its own", 100, 18, "storage/the-append-aba-race",
            "WriteQueue", "write.LastIndex = Math.Min(write.LastIndex, index);", ""),
        new("count the disk for entries that replaced its own", 20, 4, null,
            "WriteQueue", "SyncedIndex = Math.Min(SyncedIndex, index);", ""),
        new("append without checking the previous term", 100, 18, "paper/5.3-figure-7-the-leader-repairs-every-log",
            "Follower", "if («!Log.Has(append.Index, append.LogTerm)»)", "append.Index > Log.LastIndex"),
        new("a repeated append removes later entries", 20, 3, "replication/a-late-append-removes-nothing",
            "Follower", "&& «Log.Has(entries[0].Index, entries[0].Term)»)", "entries[0].Index <= Log.Commit"),
        new("commit beyond the checked entries", 100, 20, null,
            "Follower", "Math.Min(append.Commit, «last»)", "Log.LastIndex"),
        new("a heartbeat commits one entry too many", 20, 1, null,
            "Follower", "Log.CommitTo(«message.Commit»)", "message.Commit > 0 ? Math.Min(message.Commit + 1, Log.LastIndex) : 0"),
        new("store a commit index ahead of the disk", 500, 54, "storage/a-torn-write-never-claims-a-commit-that-it-lacks",
            "RaftLog", "vote, «Math.Min(Commit, Writes.SyncedIndex)»)", "Commit"),
        new("apply before the sync", 20, 1, "storage/the-leader-counts-itself-only-after-its-own-sync",
            "RaftLog", "long last = «Math.Min(Commit, Writes.SyncedIndex)»;", "Commit"),
        new("never repeat a lost append", 20, 1, "replication/a-lost-last-append-is-noticed",
            "Peer", "NeedsCheck |= «_isStalled» &&", "false"),
        new("a snapshot discards acknowledged entries", 0, 0, "paper/7-a-snapshot-of-a-prefix-keeps-the-later-entries",
            "Follower", "if («Log.Has(snapshot.Index, snapshot.Term)»)", "snapshot.Index <= Log.Commit && Log.Has(snapshot.Index, snapshot.Term)"),
        new("the old log counts for a snapshot", 20, 4, "snapshots/a-snapshot-overtakes-pending-writes",
            "RaftLog", "Writes.ForgetAfter(Commit);", "Writes.ForgetAfter(snapshot.Index);"),
        new("a snapshot leaves the old membership", 2000, 469, "snapshots/a-snapshot-overtakes-the-state-machine",
            "Follower", "replica.Membership = snapshot.Membership;", ""),
        new("a follower takes entries however far its state machine is behind", 0, 0,
            "replication/a-follower-that-does-not-apply-stops-acknowledging", "Follower", "&& «!IsBacklogged»)", "true"),

        // Membership
        new("change several voters without a joint membership", 20, 1, "membership/joint-replace-a-voter",
            "Membership", "«differences <= 1» ?", "true"),
        new("ignore the outgoing voters", 20, 2, "paper/6-a-joint-membership-needs-both-majorities",
            "Membership", "&& («!IsJoint» ||", "true"),
        new("two changes at once", 20, 1, "bad-input/two-membership-changes-at-once",
            "Leadership", ": «Log.Applied < _changeIndex» ?", "false"),
        new("campaign before a committed change is applied", 200, 49, "membership/no-campaign-before-a-committed-change-is-applied",
            "Election", "&& «!Log.HasUnappliedChange»;", "true"),
        new("restart two changes behind", 0, 0, "membership/a-restart-with-two-changes-in-the-log",
            "RaftLog", "Commit = Math.Max(Commit, previousChange);", ""),
        new("apply a change before its commit is stored", 0, 0, "membership/a-restart-never-undoes-an-applied-change",
            "RaftLog", "Math.Max(_handedOut, «Writes.Synced.Commit»)", "last"),
        new("elections do not spread the commit index", 500, 85, "membership/the-removed-leader-alone-knows-of-the-commit",
            "Inbox", "replica.Log.CommitTo(message.Commit);", ""),
        new("take a commit index from another log", 50, 9, null,
            "Inbox", "«!replica.Log.Has(message.Commit, message.Hint)»", "message.Commit > replica.Log.LastIndex"),

        // Reads
        new("a read shares a round that began before it", 20, 2, "reads/a-later-read-needs-a-later-round",
            "ReadRounds", "ownReads.Release(«_ownSequence»,", "ownReads.Newest"),
        new("a response from before a restart releases a read", 0, 0, "reads/an-answer-from-before-a-restart-is-ignored",
            "OwnReads", "response.Hint == start", "true"),
        new("a lease counts from the response", 500, 69, "reads/a-lease-counts-from-the-heartbeat-not-from-the-answer",
            "Leadership", "ConfirmedTick, «message.Hint»)", "_tick"),
        new("a lease ignores a pause", 500, 123, "reads/a-lease-ends-during-a-pause",
            "Leadership", "_tick += «elapsedTicks»;", "1"),
        new("a lease outlasts a transfer", 0, 0, "reads/a-lease-ends-with-a-transfer",
            "Leadership", "&& «!_hasAskedToTakeOver» &&", "true"),
        new("a lease outlasts quiescing", 0, 0, "reads/a-lease-ends-when-the-group-quiesces",
            "Leadership", "_tick += Options.ElectionTicks;", ""),
        new("forgetting the leader breaks its lease", 500, 56, "reads/a-lease-outlasts-forget-leader",
            "ElectionTimer", "_loyalTicks = «HasLeases» ? _loyalTicks", "false"),
        new("a restart breaks the leader's lease", 0, 0, "reads/a-lease-outlasts-the-restart-of-a-follower",
            "ElectionTimer", "«isRestart» && HasLeases", "false"),
        new("a follower without a stored term promises a lease", 0, 0, "reads/a-lease-needs-a-follower-that-has-stored-a-term",
            "Follower", "long tick = «replica.VoteIsSynced» ?", "true"),

        // What Jepsen found in other logs
        new("trust an entry with a flipped bit", 20, 2, "jepsen/a-flipped-bit-loses-nothing",
            "StoredStateCheck", "if («!IsSound(entry)»)", "false"),
        new("read without asking a quorum", 200, 28, "jepsen/no-stale-read-from-a-deposed-leader",
            "ReadRounds", "peers.QuorumValue(Round, static p => p.ConfirmedRound) < Round", "false"),
        new("a new leader reads before its first commit", 50, 6, "jepsen/no-zero-offset-from-a-new-leader",
            "Leadership", "HasCommittedOwnEntry => «Log.Commit >= _firstIndex»;", "true"),
        new("a wiped disk keeps its replica id", 20, 2, "jepsen/a-wiped-disk-does-not-vote-again",
            "RaftNode", "new Replica(«id»,", "id with { Disk = 1 }"),
    ];
}

namespace StreamHouse.Raft.Tests.World;

/// <summary>Watches all replicas of a group from outside, and throws a <see cref="Violation"/> at the step that breaks a rule.</summary>
/// <remarks>A step changes one replica, so each check looks only at what that replica has added since its previous step.</remarks>
internal sealed class Invariants(Membership founding, RaftOptions options)
{
    private readonly Dictionary<(long Index, long Term), (uint Checksum, long PreviousTerm)> _entries = [];
    private readonly Dictionary<long, (ReplicaId Id, long[] Terms)> _leaders = [];
    private readonly Dictionary<ReplicaId, Disk> _disks = [];
    private readonly Dictionary<(long Term, ReplicaId Id), (long LastTerm, long LastIndex)> _candidates = [];

    /// <summary>The one true log: each entry, the term in which it was committed, and the hash and membership after it.</summary>
    public List<(Entry Entry, long InTerm, uint Hash, Membership Membership)> Committed { get; } = [];

    public int Elections => _leaders.Count;

    /// <summary>The newest term that has had a leader.</summary>
    public long NewestLedTerm { get; private set; }

    public long Steps { get; private set; }

    public Membership MembershipAt(long index) => index == 0 ? founding : Committed[(int)index - 1].Membership;

    /// <summary>Counts without the core's help.</summary>
    public static bool IsQuorum(Membership membership, Func<ReplicaId, bool> counts) =>
        new[] { membership.Voters, membership.OutgoingVoters }.All(voters => voters.Count == 0 || 2 * voters.Count(counts) > voters.Count);

    public void OnStart(Host host)
    {
        _disks[host.Id] = host.Disk;
        AfterStep(host);
    }

    public void AfterStep(Host host)
    {
        Steps++;
        RaftNode node = host.Node;
        (long term, long commit, long complete, Membership? membership) = host.Seen;
        Violation.Unless(node.Term >= term && node.CommitIndex >= commit, "monotone term and commit", "a replica goes back");
        Violation.Unless(node.CommitIndex <= node.LastIndex, "state-machine safety", "a replica commits beyond its log");
        Violation.Unless(
            node.Snapshot.Index <= Math.Min(node.CommitIndex, Committed.Count), "snapshot is committed", "a snapshot covers uncommitted entries");
        for (long index = Math.Max(commit, node.Snapshot.Index) + 1; index <= node.CommitIndex; index++)
        {
            OnCommitted(node, EntryAt(node, index));
        }
        if (!ReferenceEquals(membership, node.Membership) && node.Membership.HasVoters)
        {
            Membership expected = MembershipAt(Math.Max(node.AppliedIndex, node.Snapshot.Index));
            Violation.Unless(node.Membership.Equals(expected), "membership follows the applied log", "a replica uses another membership");
        }
        host.Seen = (node.Term, node.CommitIndex, node.Role == Role.Leader ? CheckLeader(host, complete) : 0, node.Membership);
    }

    /// <summary>Log matching, by induction: index and term decide an entry's contents and the term before it.</summary>
    public void OnWrite(Host host, Ready ready)
    {
        foreach (ref readonly Entry entry in ready.Entries.Span)
        {
            (uint, long) identity = (entry.Checksum, TermAt(host.Node, entry.Index - 1));
            if (_entries.TryAdd((entry.Index, entry.Term), identity) && entry.Kind == EntryKind.Membership)
            {
                for (long index = Committed.Count + 1; index < entry.Index; index++)
                {
                    Violation.Unless(EntryAt(host.Node, index).Kind != EntryKind.Membership, "one change at a time", "two are uncommitted");
                }
            }
            Violation.Unless(_entries[(entry.Index, entry.Term)] == identity, "log matching", "two logs differ up to a common entry");
        }
    }

    public void OnSend(Host host, in Message message)
    {
        HardState synced = host.Disk.HardState;
        switch (message.Kind)
        {
            case MessageKind.VoteGranted or MessageKind.VoteRequest or MessageKind.TransferVoteRequest:
                ReplicaId vote = message.Kind == MessageKind.VoteGranted ? message.To : message.From;
                Violation.Unless((synced.Term, synced.Vote) == (message.Term, vote), "acknowledged is synced", "a vote leaves before its sync");
                CheckCandidateLog(host.Node, message);
                break;
            case MessageKind.AppendAccepted:
                Violation.Unless(_leaders.ContainsKey(message.Term), "one leader per term", "a replica follows a leader that its term lacks");
                long[] terms = _leaders[message.Term].Terms;
                long term = message.Index < terms.Length ? terms[message.Index] : message.Term;
                Violation.Unless(
                    synced.Term == message.Term && host.Disk.Keeps(message.Index, term),
                    "acknowledged is synced",
                    "the disk lacks the acknowledged entry or its term");
                break;
            case MessageKind.Append when message.Entries.Length > 1:
                Violation.Unless(message.Entries.ToArray().Sum(e => e.SizeBytes) <= options.AppendBytesMax, "flow control", "an append is too large");
                break;
        }
    }

    public void OnApplied(Host host) =>
        Violation.Unless(
            host.Machine.Index <= Committed.Count && host.Machine.Hash == Committed[(int)host.Machine.Index - 1].Hash,
            "state-machine safety",
            "a state machine differs from the committed log");

    private static Entry EntryAt(RaftNode node, long index)
    {
        ReadOnlySpan<Entry> entries = node.Entries.Span;
        return entries[^(int)(node.LastIndex - index + 1)];
    }

    private long TermAt(RaftNode node, long index) =>
        index == 0 ? 0 : index <= node.Snapshot.Index ? Committed[(int)index - 1].Entry.Term : EntryAt(node, index).Term;

    private void CheckCandidateLog(RaftNode node, in Message message)
    {
        if (message.Kind != MessageKind.VoteGranted)
        {
            _candidates[(message.Term, message.From)] = (message.LogTerm, message.Index);
        }
        else if (!_leaders.ContainsKey(message.Term))
        {
            // The term has no leader yet, so the voter's log has not changed since it voted.
            int comparison = _candidates[(message.Term, message.To)].CompareTo((TermAt(node, node.LastIndex), node.LastIndex));
            Violation.Unless(comparison >= 0, "election restriction", "a replica votes for a log that is older than its own");
        }
    }

    private long CheckLeader(Host host, long complete)
    {
        RaftNode node = host.Node;
        if (!_leaders.TryGetValue(node.Term, out (ReplicaId Id, long[] Terms) leader))
        {
            Violation.Unless(node.Membership.IsVoter(node.Id), "only voters lead", "a learner or a stranger is elected");
            NewestLedTerm = Math.Max(NewestLedTerm, node.Term);
            leader = _leaders[node.Term] = (host.Id, [.. Enumerable.Range(0, (int)node.LastIndex + 1).Select(i => TermAt(node, i))]);
        }
        Violation.Unless(leader.Id == host.Id, "one leader per term", "a term has two leaders");
        for (; complete < Committed.Count; complete++)
        {
            (Entry entry, long inTerm, _, _) = Committed[(int)complete];
            Violation.Unless(
                inTerm > node.Term || (entry.Index <= node.LastIndex && TermAt(node, entry.Index) == entry.Term),
                "leader completeness",
                "a leader lacks an entry that was committed before its term");
        }
        return complete;
    }

    private void OnCommitted(RaftNode node, Entry entry)
    {
        if (entry.Index <= Committed.Count)
        {
            Entry first = Committed[(int)entry.Index - 1].Entry;
            Violation.Unless(
                first.Term == entry.Term && first.Kind == entry.Kind && first.Data.Span.SequenceEqual(entry.Data.Span),
                "state-machine safety",
                "two replicas commit different entries at one index");
            return;
        }
        Violation.Unless(
            IsQuorum(node.Membership, id => _disks.TryGetValue(id, out Disk? disk) && disk.Keeps(entry.Index, entry.Term)),
            "commit is on a majority of disks",
            "an entry is committed too early");
        Violation.Unless(
            node.Role != Role.Leader || EntryAt(node, node.CommitIndex).Term == node.Term,
            "commit in the leader's term",
            "a leader commits an entry of an earlier term by counting");
        Membership membership = MembershipAt(Committed.Count);
        if (entry.Kind == EntryKind.Membership)
        {
            Violation.Unless(Membership.TryDecode(entry.Data.Span, out Membership? next) && next.HasVoters, "quorums overlap", "no voter is left");
            Violation.Unless(Overlap(membership, next), "quorums overlap", "two successive memberships can decide apart");
            membership = next;
        }
        Committed.Add((entry, node.Term, Machine.Chain(Committed.Count == 0 ? 0 : Committed[^1].Hash, entry), membership));
    }

    /// <summary>Tries every way to split the replicas in two.</summary>
    private static bool Overlap(Membership first, Membership second)
    {
        List<ReplicaId> all = [.. first.Members.ToArray().Union(second.Members.ToArray())];
        (int[] firstSets, int[] secondSets) = (Sets(first), Sets(second));
        return !Enumerable.Range(0, 1 << all.Count).Any(side => Decides(firstSets, side) && Decides(secondSets, ~side));

        int[] Sets(Membership m) => [.. new[] { m.Voters, m.OutgoingVoters }.Where(v => v.Count > 0).Select(v => v.Sum(id => 1 << all.IndexOf(id)))];

        static bool Decides(int[] sets, int side) => Array.TrueForAll(sets, set => 2 * int.PopCount(set & side) > int.PopCount(set));
    }
}

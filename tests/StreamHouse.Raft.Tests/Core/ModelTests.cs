using StreamHouse.Raft.Tests.World;
using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Core;

/// <summary>Compares one replica with the rules of figure 2 of the paper, written here in their simplest form.</summary>
public sealed class ModelTests
{
    [Fact]
    public void Follower_keeps_the_log_that_the_rules_of_AppendEntries_give() => Choices.ForAll(choices =>
    {
        RaftNode node = Start(Stored([], 0));
        (List<long> model, List<long> leader, long term, int commit, int leaderCommit) = ([], [], 1, 0, 0);
        List<(ReadOnlyMemory<Entry> Slice, Entry[] Copy)> handedOut = [];
        while (choices.AreLeft)
        {
            if (choices.Next(4) == 0)
            {
                (leader, term) = (leader[..(leaderCommit + choices.Next(leader.Count - leaderCommit + 1))], term + 1);
            }
            leader.AddRange(Enumerable.Repeat(term, choices.Next(4)));
            leaderCommit = Math.Min(leader.Count, leaderCommit + (choices.Next(4) / 3));
            int previous = Math.Max((int)node.Snapshot.Index, leader.Count - choices.Next(Math.Min(8, leader.Count) + 1));
            Entry[] entries = Log(leader)[previous..(previous + choices.Next(leader.Count - previous + 1))];
            long previousTerm = previous == 0 ? 0 : leader[previous - 1];
            Message append = node.To(MessageKind.Append, 1, term) with { Index = previous, LogTerm = previousTerm, Entries = entries };

            node.Step(append with { Commit = leaderCommit }).ShouldBe(StepResult.Accepted);

            bool matches = previous == 0 || (previous <= model.Count && model[previous - 1] == previousTerm);
            foreach (Entry entry in matches ? entries : [])
            {
                if (entry.Index > model.Count || model[(int)entry.Index - 1] != entry.Term)
                {
                    model = [.. model[..((int)entry.Index - 1)], entry.Term];
                }
            }
            commit = matches ? Math.Max(commit, Math.Min(leaderCommit, previous + entries.Length)) : commit;
            node.Drain()[^1].Kind.ShouldBe(matches ? MessageKind.AppendAccepted : MessageKind.AppendRejected);
            node.Compact(choices.Next(8) == 0 ? node.AppliedIndex : 0, default, keepCount: choices.Next(3));
            Entry[] log = node.Entries.ToArray();
            (node.LastIndex, node.CommitIndex, node.AppliedIndex, node.LogBytes).ShouldBe((model.Count, commit, commit, log.Sum(e => e.SizeBytes)));
            Assert.Equal(model.TakeLast(log.Length), log.Select(e => e.Term));
            handedOut.Add((node.Entries, log));
        }

        // Other threads may still read what they were given.
        Assert.All(handedOut, h => Assert.True(h.Slice.Span.SequenceEqual(h.Copy)));
    });

    [Fact]
    public void Voter_grants_what_the_rules_of_RequestVote_give() => Choices.ForAll(choices =>
    {
        Entry[] log = Log(Enumerable.Range(0, choices.Next(4)).Select(_ => 1L + choices.Next(3)).Order());
        RaftNode node = Start(Stored(log, 3));
        (long term, int vote) = (3, 0);
        while (choices.AreLeft)
        {
            (int from, long asked, long lastIndex, long lastTerm) =
                (1 + choices.Next(2), Math.Max(3, term - 1 + choices.Next(3)), choices.Next(5), choices.Next(4));
            bool isPreVote = choices.Next(4) == 0;
            MessageKind kind = isPreVote ? MessageKind.PreVoteRequest : MessageKind.VoteRequest;

            node.Step(node.To(kind, from, asked) with { Index = lastIndex, LogTerm = lastTerm });

            bool isCurrent = (lastTerm, lastIndex).CompareTo((log.LastOrDefault().Term, log.Length)) >= 0;
            (term, vote) = !isPreVote && asked > term ? (asked, 0) : (term, vote);
            bool grants = isCurrent && (isPreVote ? asked > term : asked == term && (vote == 0 || vote == from));
            vote = grants && !isPreVote ? from : vote;
            MessageKind answer = !grants ? MessageKind.VoteRefused : isPreVote ? MessageKind.PreVoteGranted : MessageKind.VoteGranted;
            (node.Drain().ShouldHaveSingleItem().Kind, node.Term).ShouldBe((answer, term));
        }
    });

    [Fact]
    public void Leader_commits_the_last_entry_of_its_term_that_every_majority_has() => Choices.ForAll(choices =>
    {
        Membership membership = AnyMembership(choices);
        int old = choices.Next(4);
        RaftNode node = Start(Stored(Log(Enumerable.Repeat(1L, old)), 1, membership));
        node.Elect();
        long[] match = new long[Ids.Length];
        while (choices.AreLeft)
        {
            node.Propose(new byte[1]);
            node.Drain(applies: false);
            (int from, long index) = (1 + choices.Next(Ids.Length - 1), choices.Next((int)node.LastIndex + 1));

            StepResult result = node.Step(node.To(MessageKind.AppendAccepted, from, 2) with { Index = index });

            (match[0], match[from]) = (node.LastIndex, Math.Max(match[from], index));
            long commit = match.Where(n => n > old && Invariants.IsQuorum(membership, id => match[id.Node - 1] >= n)).DefaultIfEmpty().Max();
            (result, node.CommitIndex).ShouldBe((membership.Contains(Ids[from]) ? StepResult.Accepted : StepResult.UnknownSender, commit));
        }
    });

    [Fact]
    public void Any_log_is_repaired_with_at_most_one_rejection_for_each_of_its_terms() => Choices.ForAll(choices =>
    {
        // After a common start, the leader has only odd terms and the follower only even ones.
        long[] common = [.. Enumerable.Repeat(1L, choices.Next(5))];
        Entry[] Diverging(int first) =>
            Log([.. common, .. Enumerable.Range(0, choices.Next(30)).Select(_ => first + (2L * choices.Next(5))).Order()]);
        (Entry[] leaderLog, Entry[] followerLog) = (Diverging(3), Diverging(2));
        RaftNode[] nodes = [Start(Stored(leaderLog, 20)), Start(Stored(followerLog, 20), position: 1)];
        nodes[0].Elect();

        int rejections = nodes.Settle().Count(m => m.Kind == MessageKind.AppendRejected);

        nodes[1].Entries.ToArray().Select(e => e.Term).ShouldBe([.. leaderLog.Select(e => e.Term), 21]);
        rejections.ShouldBeLessThanOrEqualTo(1 + followerLog.DistinctBy(e => e.Term).Count());
    });

    [Fact]
    public void Membership_survives_its_encoding_and_other_bytes_are_refused_or_valid() => Choices.ForAll(choices =>
    {
        Membership membership = AnyMembership(choices);
        byte[] bytes = membership.Encode();
        Membership.TryDecode(bytes, out Membership? decoded).ShouldBeTrue();
        (decoded, decoded.GetHashCode(), decoded.ToString()).ShouldBe((membership, membership.GetHashCode(), membership.ToString()));

        bytes[choices.Next(bytes.Length)] ^= (byte)(1 << choices.Next(8));
        bytes = bytes[..^(choices.Next(4) == 0 ? choices.Next(bytes.Length) : 0)];

        if (Membership.TryDecode(bytes, out decoded))
        {
            decoded.Encode().ShouldBe(bytes);
            decoded.Voters.Intersect(decoded.Learners).ShouldBeEmpty();
        }
    });

    [Fact]
    public void No_message_makes_a_replica_throw_or_change_what_it_has_committed() => Choices.ForAll(choices =>
    {
        RaftNode node = Start(Stored(Log(1, 1, 2), 2) with { AppliedIndex = 2 });
        if (choices.Flip())
        {
            node.Elect();
        }
        long Number() => choices.Next(30) switch { 0 => -1, 1 => long.MaxValue, 2 => long.MaxValue / 2, int n => n % 6 };
        while (choices.AreLeft)
        {
            Entry[] committed = [.. node.Entries.ToArray().Where(e => e.Index <= node.CommitIndex)];
            (long commit, long term, long index) = (node.CommitIndex, node.Term, Number());

            node.Step(node.To((MessageKind)choices.Next(20), choices.Next(4), term - 1 + choices.Next(3)) with
            {
                Index = index,
                LogTerm = Number(),
                Commit = Number(),
                Hint = Number(),
                Sequence = Number(),
                Entries = choices.Flip() ? new[] { Entry.Create(unchecked(index + 1), Number(), (EntryKind)choices.Next(4), default) } : default,
                Snapshot = choices.Flip() ? Snapshot.Create(Number(), Number(), Three, default) : null,
            });
            node.Tick();
            node.Drain();

            Assert.True(node.Term >= term && node.CommitIndex >= commit && node.CommitIndex <= node.LastIndex);
            Assert.All(committed.Where(e => e.Index > node.Snapshot.Index), e => Assert.Contains(e, node.Entries.ToArray()));
        }
    });

    /// <summary>A membership in which the first replica votes. It is joint if the voters that the leader is asked for differ enough.</summary>
    private static Membership AnyMembership(Choices choices)
    {
        ReplicaId[] voters = [Ids[0], .. choices.Some(Ids[1..])];
        Membership first = new(voters, choices.Some(Ids.Except(voters)));
        RaftNode[] nodes = [.. Enumerable.Range(0, Ids.Length).Select(position => Start(Stored([], 0, first), position))];
        nodes[0].Campaign();
        nodes.Settle();
        nodes[0].ProposeMembership(choices.Flip() ? first : new Membership([Ids[0], .. choices.Some(Ids[1..])])).IsAccepted.ShouldBeTrue();
        Membership.TryDecode(nodes[0].Entries.Span[^1].Data.Span, out Membership? step).ShouldBeTrue();
        return step;
    }
}

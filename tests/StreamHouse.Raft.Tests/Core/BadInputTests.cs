using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Core;

/// <summary>The bad input that no transcript can express. The rest is in <c>Transcripts/Scripts/bad-input</c>.</summary>
public sealed class BadInputTests
{
    private static readonly Entry[] Sound = Log(1, 2, 2);

    private static readonly Dictionary<string, StoredState> Damaged = new()
    {
        ["Entry 2 has a wrong checksum"] = Stored([Sound[0], Sound[1] with { Term = 1 }], 2),
        ["Entry 1 has a wrong checksum or unknown contents"] = Stored([Entry.Create(1, 1, EntryKind.Membership, new byte[3])], 2),
        ["Entry 3 of term 2 does not fit after entry 1"] = Stored([Sound[0], Sound[2]], 2),
        ["Entry 2 of term 1 does not fit after entry 1 of term 2"] = Stored(Log(2, 1), 2),
        ["Entry 3 of term 2 does not fit after entry 1 of term 1"] = Stored(Sound[2..], 2) with { Snapshot = Snapshot.Create(1, 1, Three, default) },
        ["The snapshot at entry 2 of term 1 does not fit"] = Stored(Sound, 2) with { Snapshot = Snapshot.Create(2, 1, Three, default) },
        ["The snapshot has a wrong checksum"] =
            Stored([], 2) with { Snapshot = Snapshot.Create(2, 2, Three, new byte[1]) with { Data = new byte[] { 1 } } },
        ["a vote may be lost"] = Stored(Sound, 1),
        ["entry 4 was synced and committed"] = Stored(Sound, 2) with { AppliedIndex = 4 },
    };

    public static TheoryData<string> Problems => [.. Damaged.Keys];

    [Theory]
    [MemberData(nameof(Problems))]
    public void Damaged_state_is_refused_with_advice(string problem)
    {
        string message = Should.Throw<DamagedStateException>(() => Start(Damaged[problem])).Message;

        message.ShouldContain(problem);
        message.ShouldContain("new replica id");
    }

    [Fact]
    public void Stored_entries_may_overlap_the_snapshot()
    {
        RaftNode node = Start(Stored(Sound, 2) with { Snapshot = Snapshot.Create(2, 2, Three, default) });

        (node.AppliedIndex, node.CommitIndex, node.LastIndex).ShouldBe((2, 2, 3));
    }

    [Fact]
    public void Every_flipped_bit_of_an_entry_is_noticed()
    {
        var entry = Entry.Create(5, 3, EntryKind.Command, "eleven byte"u8.ToArray());
        IEnumerable<Entry> damaged = Enumerable.Range(0, 88).SelectMany(bit => new[]
        {
            entry with { Index = entry.Index ^ (1L << bit) },
            entry with { Term = entry.Term ^ (1L << bit) },
            entry with { Kind = (EntryKind)(1 << (bit % 8)) },
            entry with { Checksum = entry.Checksum ^ (1u << bit) },
            entry with { Data = entry.Data.ToArray().Select((value, i) => (byte)(i == bit / 8 ? value ^ (1 << (bit % 8)) : value)).ToArray() },
        });

        entry.IsIntact.ShouldBeTrue();
        damaged.ShouldAllBe(e => !e.IsIntact);
    }

    /// <summary>Hosts keep these bytes and numbers on their disks.</summary>
    [Fact]
    public void Stored_formats_do_not_change()
    {
        Convert.ToHexString(new Membership([Ids[0]], [new ReplicaId(2, 3)]).Encode())
            .ShouldBe("01" + "0100000000000000" + "0000000000000000" + "0200000000000000" + "0100000001000000" + "0300000002000000");
        Entry.Create(5, 3, EntryKind.Command, "eleven byte"u8.ToArray()).Checksum.ShouldBe(0xB0B6F4F3u);
    }

    [Fact]
    public void Follower_refuses_an_entry_above_its_limit()
    {
        RaftNode node = new(Ids[0], Options with { EntryBytesMax = 4 }, Stored([], 0), seed: 1);

        node.Step(node.To(MessageKind.Append, 1, 1) with { Entries = new[] { Entry.Create(1, 1, EntryKind.Command, new byte[5]) } })
            .ShouldBe(StepResult.EntryTooLarge);

        (node.LastIndex, node.Term).ShouldBe((0, 0));
    }

    [Fact]
    public void Append_that_contradicts_a_committed_entry_is_refused()
    {
        RaftNode node = Start(Stored(Sound, 2) with { AppliedIndex = 2 });

        node.Step(node.To(MessageKind.Append, 1, 3) with { Entries = Log(1, 3) }).ShouldBe(StepResult.Conflict);
        node.Step(node.To(MessageKind.Append, 1, 3) with { Index = 2, LogTerm = 3 }).ShouldBe(StepResult.Conflict);

        node.Entries.ToArray().ShouldBe(Sound);
    }

    [Fact]
    public void Other_entry_with_the_same_index_and_term_is_a_conflict()
    {
        RaftNode node = Start(Stored(Log(1), 1));
        var other = Entry.Create(1, 1, EntryKind.Command, "other"u8.ToArray());
        Message probe = node.To(MessageKind.Append, 1, 3) with { Index = 1, LogTerm = 1 };

        node.Step(node.To(MessageKind.Append, 1, 3) with { Entries = new[] { other } }).ShouldBe(StepResult.Conflict);
        node.Step(probe with { Hint = (1L << 32) | other.Checksum }).ShouldBe(StepResult.Conflict);
        node.Step(probe with { Hint = (1L << 32) | Log(1)[0].Checksum }).ShouldBe(StepResult.Accepted);
    }

    [Fact]
    public void Acknowledgement_beyond_the_log_commits_nothing()
    {
        RaftNode node = Start(Stored([], 0));
        node.Elect();
        node.Drain();

        node.Step(node.To(MessageKind.AppendAccepted, 1, 1) with { Index = 2 }).ShouldBe(StepResult.Malformed);

        node.CommitIndex.ShouldBe(0);
    }

    [Fact]
    public void Host_cannot_report_work_that_it_was_not_given()
    {
        RaftNode node = Start(Stored(Sound, 2));

        Should.Throw<ArgumentOutOfRangeException>(() => node.ReportStored(1));
        Should.Throw<ArgumentOutOfRangeException>(() => node.ReportApplied(1));
        Should.Throw<ArgumentOutOfRangeException>(() => node.Compact(1, default));
    }

    [Fact]
    public void Wrong_settings_and_memberships_are_refused()
    {
        Should.Throw<ArgumentOutOfRangeException>((Options with { ElectionTicks = 3 }).Validate).ParamName.ShouldBe("ElectionTicks");
        Should.Throw<ArgumentOutOfRangeException>((Options with { LeaseTicks = 6 }).Validate).ParamName.ShouldBe("LeaseTicks");
        Should.Throw<ArgumentException>(() => new Membership([Ids[0]], [Ids[0]]));
        Should.Throw<ArgumentException>(() => new Membership([ReplicaId.None]));
        Should.Throw<ArgumentException>(() => new Membership(Enumerable.Range(1, 65).Select(n => new ReplicaId((uint)n, 1))));
    }

    [Fact]
    public void Change_whose_joint_step_has_too_many_replicas_is_refused()
    {
        RaftNode node = Start(Stored([], 0, new Membership([Ids[0]])));
        node.Campaign();
        node.Drain();

        node.ProposeMembership(new Membership(Enumerable.Range(2, 64).Select(n => new ReplicaId((uint)n, 1))))
            .Status.ShouldBe(ProposalStatus.InvalidMembership);
    }
}

using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;

namespace StreamHouse.Tests.Groups;

/// <summary>Groups whose partitions the server assigns (KIP-848).</summary>
public sealed class AssignedGroupTests : IAsyncDisposable
{
    private static readonly TimeSpan Session = new GroupOptions().ConsumerSessionTimeout;

    private readonly GroupRig _rig = new(new GroupOptions { MemoryBytesMax = 1 << 20, MembersMax = 10 });
    private readonly TopicDescription _topic;

    public AssignedGroupTests() => _topic = _rig.AddTopic("t");

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_partition_moves_only_after_its_owner_has_given_it_up_even_across_restarts()
    {
        TestConsumer a = await JoinAsync("a");
        TestConsumer b = await JoinAsync("b");
        await a.BeatAsync();
        a.Assigned.Count.ShouldBe(2);

        await _rig.RestartAsync();
        await a.BeatAsync();
        (await b.BeatAsync()).Interval.ShouldBeLessThan(TimeSpan.FromSeconds(1));
        b.Owned.ShouldBeEmpty();
        _rig.Describe().State.ShouldBe(GroupState.Reconciling);

        await TestConsumer.SettleAsync(a, b);
        await _rig.RestartAsync();
        await TestConsumer.SettleAsync(a, b);
        (a.Owned.Count, a.Owned.Union(b.Owned).Count()).ShouldBe((2, 4));
        (_rig.Describe().State, _rig.Describe().Generation).ShouldBe((GroupState.Stable, 3));
    }

    /// <summary>librdkafka reports its old partitions once more while it takes new ones.</summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    public async Task A_partition_that_its_owner_has_not_reported_yet_moves_only_if_it_stays_unreported(bool reports, int moved)
    {
        TestConsumer a = await JoinAsync("a");
        TestConsumer b = await JoinAsync("b");

        await a.SendAsync(a.Request with { Owned = [] });
        await a.SendAsync(reports ? a.Request : a.Request with { Owned = null });
        await b.BeatAsync();
        b.Owned.ShouldBeEmpty();

        _rig.Clock.Advance(TimeSpan.FromSeconds(11));
        await a.SendAsync(a.Request with { Owned = null });
        await b.BeatAsync();
        b.Owned.Count.ShouldBe(moved);
    }

    [Fact]
    public async Task No_member_learns_of_a_change_before_it_is_stored_and_changes_share_a_write()
    {
        TaskCompletionSource stored = new();
        int writes = 0;
        _rig.Store.BeforeSave = () => ++writes == 1 ? stored.Task : Task.CompletedTask;
        Task<TestConsumer>[] joins = [.. Enumerable.Range(0, 8).Select(i => JoinAsync($"m{i}"))];
        joins.ShouldAllBe(join => !join.IsCompleted);

        stored.SetResult();
        await Task.WhenAll(joins);

        writes.ShouldBe(2);
        await _rig.RestartAsync();
        _rig.Describe().Members.Count.ShouldBe(8);
    }

    [Fact]
    public async Task A_member_continues_after_failed_writes_and_lost_answers()
    {
        TestConsumer a = await JoinAsync("a");
        _rig.Store.BeforeSave = () => throw new MetadataUnavailableException("away");
        for (int i = 0; i < 3; i++)
        {
            await new TestConsumer(_rig, $"m{i}").SendAsync(new TestConsumer(_rig, $"m{i}").JoinRequest("other"));
            (await a.BeatAsync()).Error.IsRetriable().ShouldBeTrue();
        }
        _rig.Store.BeforeSave = null;
        MemberHeartbeat old = a.Request;

        (await a.SendAsync(old with { Owned = [new(_topic.Id, 9)] })).Error.ShouldBe(BrokerErrorCode.IllegalGeneration);
        (await a.SendAsync(old)).Assignment.ShouldNotBeNull().Count.ShouldBe(4);
        await _rig.RestartAsync();
        (await a.SendAsync(old)).Epoch.ShouldBe(5);

        await a.BeatAsync();
        (await a.SendAsync(old)).Error.ShouldBe(BrokerErrorCode.IllegalGeneration, "the member has used its new epoch, so this request is late");
    }

    [Fact]
    public async Task A_member_that_does_not_revoke_is_removed_after_its_rebalance_timeout()
    {
        TestConsumer a = await JoinAsync("a");
        TestConsumer b = await JoinAsync("b");
        for (int i = 0; i < 3; i++)
        {
            (await a.BeatAsync()).Error.ShouldBe(BrokerErrorCode.None);
            await b.BeatAsync();
            b.Owned.ShouldBeEmpty();
            _rig.Clock.Advance((GroupRig.RebalanceTimeout / 3) + TimeSpan.FromSeconds(1));
        }

        (await a.BeatAsync()).Error.ShouldBe(BrokerErrorCode.UnknownMember);
        (await b.BeatAsync()).Assignment.ShouldNotBeNull().Count.ShouldBe(4);
        (await _rig.CommitAsync(a.Identity, _topic)).ShouldBe(BrokerErrorCode.UnknownMember);
    }

    [Fact]
    public async Task A_silent_member_is_removed_and_may_join_again_after_a_restart()
    {
        TestConsumer a = await JoinAsync("a");

        _rig.Clock.Advance(Session + TimeSpan.FromSeconds(1));

        (_rig.Describe().State, _rig.Describe().Type, _rig.Coordinator.Table.MemoryBytes).ShouldBe((GroupState.Empty, GroupType.Consumer, 0));
        await _rig.RestartAsync();
        (await a.BeatAsync()).Error.ShouldBe(BrokerErrorCode.UnknownMember, "clients give up if the group is not found");
        (await a.JoinAsync("t")).Epoch.ShouldBe(4);
    }

    [Fact]
    public async Task A_static_member_keeps_its_partitions_through_its_restart()
    {
        TestConsumer first = await JoinAsync("first", "i");
        TestConsumer other = await JoinAsync("other");
        await TestConsumer.SettleAsync(first, other);
        (TopicPartition[] owned, int epoch) = ([.. first.Owned], first.Epoch);
        TestConsumer second = new(_rig, "second", "i");
        (await second.SendAsync(second.JoinRequest("t"))).Error.ShouldBe(BrokerErrorCode.FencedInstance);

        await first.LeaveAsync(MemberHeartbeat.AwayEpoch);
        await _rig.RestartAsync();
        await TestConsumer.SettleAsync(other);
        await second.JoinAsync("t");

        second.Owned.ShouldBe(owned, ignoreOrder: true);
        (second.Epoch, other.Owned.Count).ShouldBe((epoch, 2));
        (await first.SendAsync(first.Request with { Epoch = epoch })).Error.ShouldBe(BrokerErrorCode.FencedInstance);
        (await second.SendAsync(second.JoinRequest("t"))).Error.ShouldBe(BrokerErrorCode.None, "the answer to its join may have been lost");
        _rig.Leave("", "i").ShouldBe(BrokerErrorCode.None);
        await TestConsumer.SettleAsync(other);
        other.Owned.Count.ShouldBe(4);
    }

    [Fact]
    public async Task Topics_that_grow_or_are_created_again_are_assigned()
    {
        TestConsumer a = await JoinAsync("a");
        _rig.Topics.Put(_topic with { Partitions = 6 });
        await TestConsumer.SettleAsync(a);
        a.Owned.Count.ShouldBe(6);

        _rig.RemoveTopic(_topic);
        TopicDescription again = _rig.AddTopic("t", 6);
        await TestConsumer.SettleAsync(a);

        a.Owned.Select(p => p.Topic).ShouldBe(Enumerable.Repeat(again.Id, 6));
    }

    [Fact]
    public async Task The_topics_of_a_pattern_are_requested_when_topics_or_rights_may_have_changed()
    {
        TestConsumer a = new(_rig, "a");
        await a.SendAsync(a.JoinRequest() with { Pattern = "t.*", Matches = new("t.*", ["t"]) });
        (await a.BeatAsync()).PatternToMatch.ShouldBeNull();

        _rig.AddTopic("t2", 1);
        (await a.BeatAsync()).PatternToMatch.ShouldBe("t.*");
        await a.SendAsync(a.Request with { Matches = new("t.*", ["t", "t2"]) });
        a.Owned.Count.ShouldBe(5);

        _rig.Clock.Advance(TimeSpan.FromSeconds(11));
        (await a.BeatAsync()).PatternToMatch.ShouldBe("t.*");
        await _rig.RestartAsync();
        (await a.SendAsync(a.Request with { Matches = new("other", ["t"]) })).PatternToMatch.ShouldBe("t.*");
        (await a.SendAsync(a.Request with { Pattern = "" })).Assignment.ShouldNotBeNull().ShouldBeEmpty();
    }

    [Fact]
    public async Task Names_patterns_and_partitions_count_against_the_memory_limit()
    {
        string[] many = [.. Enumerable.Range(0, 20_000).Select(i => $"topic{i}")];
        _rig.AddTopic("huge", 20_000);
        TestConsumer a = await JoinAsync("a");
        long used = _rig.Coordinator.Table.MemoryBytes;

        foreach (MemberHeartbeat request in new[] { a.Request, new TestConsumer(_rig, "b").JoinRequest() })
        {
            (await a.SendAsync(request with { Topics = many })).Error.ShouldBe(BrokerErrorCode.Overloaded);
            (await a.SendAsync(request with { Pattern = ".*", Matches = new(".*", many) })).Error.ShouldBe(BrokerErrorCode.Overloaded);
            (await a.SendAsync(request with { Topics = ["huge"] })).Error.ShouldBe(BrokerErrorCode.Overloaded);
        }
        _rig.Coordinator.Table.MemoryBytes.ShouldBe(used);

        _rig.Topics.Put(_topic with { Partitions = 20_000 });
        await TestConsumer.SettleAsync(a);
        (a.Owned.Count, _rig.Describe().State).ShouldBe((4, GroupState.Assigning));
        await a.LeaveAsync();
        _rig.Coordinator.Table.MemoryBytes.ShouldBe(0);
    }

    [Fact]
    public async Task A_full_group_refuses_members()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => JoinAsync($"m{i}")));
        TestConsumer late = new(_rig, "late");
        (await late.SendAsync(late.JoinRequest("t"))).Error.ShouldBe(BrokerErrorCode.GroupFull);
    }

    [Fact]
    public async Task Requests_and_answers_pass_between_servers()
    {
        MemberHeartbeat join = new TestConsumer(_rig, "a", "i").JoinRequest() with { Pattern = "t", Matches = new("t", ["t"]), RackId = "r" };

        MemberHeartbeatResult joined = await AskAsync(new MemberHeartbeatCall(join));

        joined.Assignment.ShouldBe(Enumerable.Range(0, 4).Select(p => new TopicPartition(_topic.Id, p)));
        (await AskAsync(new CheckEpochCall(GroupRig.Group, new("a", joined.Epoch + 1)))).ShouldBe(BrokerErrorCode.IllegalGeneration);
        (await AskAsync(new CommitCall(GroupRig.Group, new("a", joined.Epoch) { IsClassic = true }, [new(new(_topic.Id, 0), 1)])))
            .ShouldBe([BrokerErrorCode.InconsistentGroupProtocol]);
        (await AskAsync(new ListGroupsCall())).ShouldHaveSingleItem().Type.ShouldBe(GroupType.Consumer);
        MemberProgress member = (await AskAsync(new DescribeGroupCall(GroupRig.Group))).Members.ShouldHaveSingleItem().Progress.ShouldNotBeNull();
        (member.RackId, member.Pattern, member.Target.ShouldHaveSingleItem().Id).ShouldBe(("r", "t", _topic.Id));

        async Task<T> AskAsync<T>(GroupCall<T> call) =>
            PeerJson.Decode<T>(await GroupCallCodec.Run(call.GetType().Name, PeerJson.Encode(call), _rig.Coordinator, default)!);
    }

    [Fact]
    public void A_session_that_is_too_short_for_the_heartbeats_is_refused() =>
        new GroupOptions { ConsumerSessionTimeout = TimeSpan.FromSeconds(6) }.Validate(new(this)).ShouldHaveSingleItem()
            .ErrorMessage.ShouldNotBeNull().ShouldContain("Groups:ConsumerHeartbeatInterval");

    [Fact]
    public async Task Tools_cannot_change_what_members_use()
    {
        TopicDescription unread = _rig.AddTopic("unread");
        TestConsumer a = await JoinAsync("a");

        (await _rig.CommitAsync(null, _topic)).ShouldBe(BrokerErrorCode.UnknownMember);
        (await _rig.Coordinator.DeleteGroupsAsync([GroupRig.Group], default)).ShouldBe([BrokerErrorCode.GroupNotEmpty]);
        (await _rig.Coordinator.DeleteOffsetsAsync(GroupRig.Group, [new(_topic.Id, 0), new(unread.Id, 0)], default))
            .ShouldBe([BrokerErrorCode.GroupSubscribedToTopic, BrokerErrorCode.None]);

        await a.LeaveAsync();
        (await _rig.CommitAsync(null, _topic)).ShouldBe(BrokerErrorCode.None);
        (await _rig.Coordinator.DeleteGroupsAsync([GroupRig.Group], default)).ShouldBe([BrokerErrorCode.None]);
        _rig.Describe().State.ShouldBe(GroupState.Dead);
    }

    [Fact]
    public async Task Invalid_joins_create_no_group()
    {
        TestConsumer a = new(_rig, "a");
        MemberHeartbeat join = a.JoinRequest("t");
        MemberHeartbeat[] invalid =
        [
            join with { Topics = null }, join with { Owned = null }, join with { RebalanceTimeout = null }, join with { InstanceId = "" },
            join with { MemberId = new string('x', 250) }, join with { Pattern = new string('x', 5000) }, join with { Epoch = -2 },
        ];
        foreach (MemberHeartbeat request in invalid)
        {
            (await a.SendAsync(request)).Error.ShouldBe(BrokerErrorCode.InvalidRequest);
        }
        _rig.Describe().State.ShouldBe(GroupState.Dead);
    }

    [Fact]
    public async Task Stored_members_keep_their_format()
    {
        _rig.Topics.Put(_topic with { Id = new TopicId(Guid.Parse("00010203-0405-0607-0809-0a0b0c0d0e0f")), Name = "u", Partitions = 1 });
        await new TestConsumer(_rig, "a", "i").JoinAsync("u");

        const string One = "00000001" + "000102030405060708090A0B0C0D0E0F" + "00000001" + "00000000";
        Convert.ToHexString((await _rig.Store.ListMembersAsync(default)).ShouldHaveSingleItem().Members.Span).ShouldBe(
            "0002" + "00000002" + "0000000161" + "0000000169" + "000000000000000000000000" + "0000EA60" + "00000000" + "00000000"
            + "000000010000000175" + "000000000000000000000000" + "000000020000000200000002" + One + "00000000" + One);
    }

    [Fact]
    public async Task Random_histories_never_give_a_partition_two_owners_and_end_balanced()
    {
        for (int seed = 0; seed < (!Tier.IsLong ? 30 : 3000); seed++)
        {
            await using GroupRig rig = new();
            Random random = new(seed);
            TopicDescription[] topics = [rig.AddTopic("a", random.Next(1, 9)), rig.AddTopic("b", random.Next(1, 9))];
            List<TestConsumer> members = [await new TestConsumer(rig, "first").JoinAsync("a", "b")];
            for (int step = 0; step < 150; step++)
            {
                await RandomStepAsync(rig, random, members, topics, $"m{step}");
                members.SelectMany(m => m.Owned).ShouldBeUnique($"seed {seed}, step {step}");
            }
            foreach (TestConsumer member in members)
            {
                await member.SendAsync(member.Request with { Topics = ["a", "b"], Assignor = "uniform" });
            }
            await TestConsumer.SettleAsync([.. members]);
            members.Sum(m => m.Owned.Count).ShouldBe(topics.Sum(t => t.Partitions), $"seed {seed}");
            (members.Max(m => m.Owned.Count) - members.Min(m => m.Owned.Count)).ShouldBeLessThanOrEqualTo(1, $"seed {seed}");
            await Task.WhenAll(members.Select(m => m.LeaveAsync()));
        }
    }

    private static async Task RandomStepAsync(GroupRig rig, Random random, List<TestConsumer> members, TopicDescription[] topics, string newId)
    {
        TestConsumer member = members[random.Next(members.Count)];
        string[] names = [.. topics.Select(t => t.Name).Where(_ => random.Next(3) > 0)];
        switch (random.Next(20))
        {
            case 0 or 1:
                members.Add(await new TestConsumer(rig, newId).JoinAsync(names));
                break;
            case 2 when members.Count > 1:
                await member.LeaveAsync();
                members.Remove(member);
                break;
            case 3:
                await rig.RestartAsync();
                break;
            case 4:
                await member.SendAsync(member.Request with { Topics = names, Assignor = random.Next(2) == 0 ? "range" : "uniform" });
                break;
            case 5:
                // The answer is lost, so the member repeats all fields.
                await rig.Coordinator.MemberHeartbeatAsync(member.Request, default);
                (await member.SendAsync(member.Request with { Topics = names, RebalanceTimeout = GroupRig.RebalanceTimeout })).Error
                    .ShouldBe(BrokerErrorCode.None);
                break;
            case 6:
                rig.RemoveTopic(topics[1]);
                topics[1] = rig.AddTopic("b", random.Next(1, 9));
                break;
            case < 11:
                member.Revoke();
                break;
            default:
                (await member.BeatAsync()).Error.ShouldBe(BrokerErrorCode.None);
                break;
        }
    }

    private Task<TestConsumer> JoinAsync(string id, string? instance = null) => new TestConsumer(_rig, id, instance).JoinAsync("t");
}

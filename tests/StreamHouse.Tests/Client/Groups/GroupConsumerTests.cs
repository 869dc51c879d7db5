using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using LeavingMember = StreamHouse.Contracts.Groups.LeavingMember;

namespace StreamHouse.Tests.Client.Groups;

public sealed class GroupConsumerTests : GroupConsumerRig
{
    private static readonly GroupMemberOptions Range = new() { Strategies = [AssignmentStrategy.Range] };

    [Fact]
    public void Lone_member_reads_every_partition_and_the_next_one_goes_on_where_it_left_off() => RunGroup(3, () =>
    {
        Fill(3, 10);
        GroupUser first = Join();
        Advance(1);
        first.Partitions.ShouldBe([0, 1, 2]);
        first.Records.Count.ShouldBe(30);
        Time.Await(first.DisposeAsync().AsTask());
        first.Told.ShouldBe(["assigned 0,1,2", "revoked 0,1,2"]);
        Committed(1).ShouldBe(10);

        Append(1, 5);
        GroupUser second = Join();
        Advance(1);
        second.Records.ShouldBe(Enumerable.Range(10, 5).Select(offset => (1, (long)offset)));
        Time.Await(second.DisposeAsync().AsTask());
    });

    [Fact]
    public void Cooperative_rebalance_moves_only_what_must_move_and_never_has_two_owners() => RunGroup(4, () =>
    {
        Fill(4, 10);
        GroupUser first = Join();
        Advance(1);
        GroupUser second = Join();
        Advance(10);

        first.Partitions.Length.ShouldBe(2);
        first.Partitions.Concat(second.Partitions).Order().ShouldBe([0, 1, 2, 3]);
        first.Told.Count.ShouldBe(2);
        first.Told[1].ShouldStartWith("revoked ");
        Fill(4, 10);
        Advance(1);
        EverythingOnce(4, 20, first, second);

        GroupUser third = Join();
        Advance(10);
        new[] { first, second, third }.Select(user => user.Partitions.Length).Order().ShouldBe([1, 1, 2]);
        CloseAll(first, second, third);
    });

    [Fact]
    public void Eager_members_give_everything_up_before_they_join_again() => RunGroup(4, () =>
    {
        Fill(4, 10);
        GroupUser first = Join(Range);
        Advance(1);
        GroupUser second = Join(Range);
        Advance(10);

        first.Told.ShouldBe(first.Partitions[0] == 0
            ? ["assigned 0,1,2,3", "revoked 0,1,2,3", "assigned 0,1"]
            : ["assigned 0,1,2,3", "revoked 0,1,2,3", "assigned 2,3"]);
        second.Told.Count.ShouldBe(1);
        Fill(4, 10);
        Advance(1);
        EverythingOnce(4, 20, first, second);
        CloseAll(first, second);
    });

    [Fact]
    public void Partition_is_given_up_only_when_the_record_in_hand_is_done_and_its_offset_goes_with_it() => RunGroup(2, () =>
    {
        GroupUser first = Join(Range);
        Advance(1);
        first.Hold();
        Fill(2, 5);
        Advance(1);
        first.Records.Count.ShouldBe(1);
        (int held, _) = first.Records[0];

        GroupUser second = Join(Range);
        Advance(30);
        first.Told.ShouldBe(["assigned 0,1"], "The record is still in hand.");
        second.Partitions.ShouldBeEmpty();

        first.Free();
        Advance(5);
        first.Told[1].ShouldBe("revoked 0,1");
        EverythingOnce(2, 5, first, second);
        Committed(held)!.Value.ShouldBeGreaterThanOrEqualTo(1);
        CloseAll(first, second);
    });

    [Fact]
    public void Other_partitions_flow_on_while_one_is_given_up_cooperatively() => RunGroup(4, () =>
    {
        GroupUser first = Join();
        Advance(1);
        GroupUser second = Join();
        int before = 0;
        for (int i = 0; i < 100; i++)
        {
            Fill(4, 1);
            Advance(0.1);
            first.Records.Count.ShouldBeGreaterThanOrEqualTo(before + (i == 0 ? 0 : 2), "The partitions that stay are read in every round.");
            before = first.Records.Count;
        }
        Advance(1);
        EverythingOnce(4, 100, first, second);
        CloseAll(first, second);
    });

    [Fact]
    public void Member_that_is_cut_off_loses_its_partitions_to_the_others_after_its_session() => RunGroup(4, () =>
    {
        Fill(4, 10);
        GroupUser first = Join(new GroupMemberOptions { SessionTimeout = TimeSpan.FromSeconds(10) });
        GroupUser second = Join(new GroupMemberOptions { SessionTimeout = TimeSpan.FromSeconds(10) });
        Advance(20);
        second.Partitions.Length.ShouldBe(2);
        first.Network.CallError = FaultyTransport.Lost();
        Advance(5);
        second.Partitions.Length.ShouldBe(2, "The session still lasts.");

        first.Forget();
        Advance(15);
        second.Partitions.ShouldBe([0, 1, 2, 3]);
        first.Partitions.ShouldBeEmpty();
        first.Told[^1].ShouldStartWith("lost ");

        first.Network.CallError = null;
        Advance(20);
        first.Partitions.Length.ShouldBe(2);
        CloseAll(first, second);
    });

    [Fact]
    public void Leaving_hands_over_at_the_next_heartbeat() => RunGroup(4, () =>
    {
        GroupUser first = Join();
        GroupUser second = Join();
        Advance(10);
        Time.Await(first.DisposeAsync().AsTask());
        Advance(4);
        second.Partitions.ShouldBe([0, 1, 2, 3]);
        CloseAll(second);
    });

    [Fact]
    public void Restarted_server_finds_its_members_and_offsets_again() => RunGroup(4, () =>
    {
        Fill(4, 10);
        GroupUser first = Join();
        GroupUser second = Join();
        Advance(20);

        // The server has forgotten all owners. The first member to rejoin may get partitions that the other still reads. Commits are fenced.
        first.Forget();
        second.Forget();
        Remove(first, second);
        RestartEngine();
        Advance(20);
        (first.Partitions.Length, second.Partitions.Length).ShouldBe((2, 2));
        first.Told.ShouldContain(told => told.StartsWith("lost ", StringComparison.Ordinal));

        // All of it was committed before.
        Fill(4, 10);
        Advance(10);
        EverythingOnce(4, 20, first, second);
        CloseAll(first, second);
    });

    [Fact]
    public void Static_member_that_restarts_gets_its_partitions_back_and_nobody_else_notices() => RunGroup(4, () =>
    {
        GroupUser first = Join(new GroupMemberOptions { InstanceId = "a" });
        GroupUser second = Join(new GroupMemberOptions { InstanceId = "b" });
        Advance(20);
        int[] mine = first.Partitions;
        int generation = Describe().Generation;
        int told = second.Told.Count;
        Time.Await(first.DisposeAsync().AsTask());
        Advance(10);

        GroupUser again = Join(new GroupMemberOptions { InstanceId = "a" });
        Advance(10);
        again.Partitions.ShouldBe(mine);
        Describe().Generation.ShouldBe(generation);
        second.Told.Count.ShouldBe(told);
        CloseAll(again, second);
    });

    [Fact]
    public void Static_member_whose_name_another_takes_is_told() => RunGroup(2, () =>
    {
        GroupUser first = Join(new GroupMemberOptions { InstanceId = "a" });
        Advance(10);
        first.Forget();
        GroupUser usurper = Join(new GroupMemberOptions { InstanceId = "a" });
        Advance(10);

        Should.Throw<StreamHouseException>(() => Time.Await(first.Reading)).Code.ShouldBe(StreamHouseErrorCode.FencedInstance);
        first.Partitions.ShouldBeEmpty();
        usurper.Partitions.ShouldBe([0, 1]);
        Time.Await(first.Consumer.DisposeAsync().AsTask());
        CloseAll(usurper);
    });

    [Fact]
    public void Members_without_a_common_strategy_are_told() => RunGroup(2, () =>
    {
        GroupUser first = Join();
        Advance(5);
        GroupUser other = Join(Range);
        Advance(5);
        Should.Throw<StreamHouseException>(() => Time.Await(other.Reading)).Code.ShouldBe(StreamHouseErrorCode.InconsistentGroupProtocol);
        Time.Await(other.Consumer.DisposeAsync().AsTask());
        CloseAll(first);
    });

    [Fact]
    public void Offsets_are_committed_in_time_and_only_of_what_is_done() => RunGroup(1, () =>
    {
        GroupUser user = Join(new GroupMemberOptions { AutoCommitInterval = TimeSpan.FromSeconds(2) });
        Fill(1, 3);
        Advance(1);
        user.Hold();
        Fill(1, 3);
        Advance(10);
        user.Records.Count.ShouldBe(4);
        Committed(0).ShouldBe(3, "The fourth record is still in hand.");
        user.Free();
        Advance(3);
        Committed(0).ShouldBe(6);
        CloseAll(user);
    });

    [Fact]
    public void Without_automatic_commits_only_the_user_commits() => RunGroup(1, () =>
    {
        GroupUser user = Join(new GroupMemberOptions { AutoCommit = false });
        Fill(1, 3);
        Advance(60);
        Committed(0).ShouldBeNull();
        Time.Await(user.Consumer.CommitAsync());
        Committed(0).ShouldBe(3);

        Fill(1, 3);
        Advance(1);
        user.CommitsWhenRevoked = true;
        CloseAll(user);
        Committed(0).ShouldBe(6);
    });

    [Fact]
    public void Member_that_has_been_removed_cannot_commit() => RunGroup(1, () =>
    {
        GroupUser user = Join(new GroupMemberOptions { AutoCommit = false });
        Fill(1, 3);
        Advance(1);
        Remove(user);
        Should.Throw<StreamHouseException>(() => Time.Await(user.Consumer.CommitAsync())).Code.ShouldBe(StreamHouseErrorCode.UnknownMember);
        Committed(0).ShouldBeNull();
        Advance(10);
        user.Records.Count.ShouldBe(6, "It has joined again and begins where the group was.");
        CloseAll(user);
    });

    [Fact]
    public void User_who_does_not_ask_for_records_lets_others_have_them_and_joins_again() => RunGroup(2, () =>
    {
        GroupMemberOptions impatient = new() { RebalanceTimeout = TimeSpan.FromSeconds(30) };
        GroupUser first = Join(impatient);
        GroupUser second = Join(impatient);
        Advance(20);
        Fill(2, 1);
        Advance(5);
        int told = first.Told.Count;
        first.Hold();
        Fill(2, 2);
        Advance(5);
        first.Forget();
        Advance(45);
        second.Partitions.ShouldBe([0, 1]);
        first.Told.Count.ShouldBe(told, "The record is still in hand, and nobody is told behind the user's back.");

        first.Free();
        Advance(20);
        first.Told[told].ShouldStartWith("lost ");
        (first.Partitions.Length, second.Partitions.Length).ShouldBe((1, 1));
        CloseAll(first, second);
    });

    [Fact]
    public void Static_member_whose_user_is_stuck_loses_its_partitions_with_its_session() => RunGroup(2, () =>
    {
        Network.AfterCall = (_, response) => (response as JoinGroupResponse)?.HoldsHeartbeats = true;
        GroupUser first = Join(new GroupMemberOptions { InstanceId = "a", RebalanceTimeout = TimeSpan.FromSeconds(30) });
        GroupUser second = Join();
        Advance(20);
        first.Hold();
        Fill(2, 2);
        Advance(5);
        first.Forget();

        Advance(100);

        second.Partitions.ShouldBe([0, 1]);
        first.Free();
        Advance(20);
        CloseAll(first, second);
    });

    [Fact]
    public void New_partitions_and_topics_that_come_late_are_found() => RunGroup(1, () =>
    {
        DeleteTopic();
        GroupUser user = Join(change: options => options with { MetadataAgeMax = TimeSpan.FromSeconds(30) });
        Advance(5);
        user.Partitions.ShouldBeEmpty();
        CreateTopic(2);
        Advance(5);
        user.Partitions.ShouldBe([0, 1]);
        GrowTopic(3);
        Advance(40);
        user.Partitions.ShouldBe([0, 1, 2]);
        user.Told.ShouldBe(["assigned 0,1", "assigned 2"]);
        CloseAll(user);
    });

    [Fact]
    public void Static_leader_that_came_back_finds_new_partitions() => RunGroup(1, () =>
    {
        GroupUser first = Join(new GroupMemberOptions { InstanceId = "a" });
        Advance(1);
        first.Partitions.ShouldBe([0]);
        CloseAll(first);
        int generation = Describe().Generation;
        GroupUser again = Join(
            new GroupMemberOptions { InstanceId = "a" }, options => options with { MetadataAgeMax = TimeSpan.FromSeconds(30) });
        Advance(1);
        again.Partitions.ShouldBe([0]);
        Describe().Generation.ShouldBe(generation, "The assignment in force was left alone.");

        GrowTopic(2);
        Advance(40);

        again.Partitions.ShouldBe([0, 1]);
        CloseAll(again);
    });

    [Fact]
    public void Network_that_comes_back_within_the_session_costs_nothing() => RunGroup(2, () =>
    {
        GroupUser user = Join();
        Advance(5);
        user.Network.CallError = FaultyTransport.Lost();
        Advance(20);
        user.Network.CallError = null;
        Fill(2, 5);
        Advance(20);
        user.Told.ShouldBe(["assigned 0,1"]);
        EverythingOnce(2, 5, user);
        CloseAll(user);
    });

    [Fact]
    public void Consumer_is_either_assigned_or_subscribed() => RunGroup(1, () =>
    {
        GroupUser user = Join();
        Should.Throw<InvalidOperationException>(() => user.Consumer.Assign(Topic, ConsumerStart.Earliest));
        Advance(1);
        Should.Throw<InvalidOperationException>(() => user.Consumer.Seek(Topic, 7, ConsumerStart.Earliest));
        CloseAll(user);
    });

    [Fact]
    public void Disposing_with_a_record_in_hand_ends_and_leaves_that_record_to_the_next_member() => RunGroup(1, () =>
    {
        GroupUser first = Join();
        Advance(1);
        Fill(1, 2);
        Advance(1);
        first.Hold();
        Fill(1, 2);
        Advance(1);
        first.Records.Count.ShouldBe(3);
        Time.Await(first.Consumer.DisposeAsync().AsTask(), secondsMax: 10);
        first.Told[^1].ShouldBe("revoked 0");
        Committed(0).ShouldBe(2);

        GroupUser second = Join();
        Advance(1);
        second.Records.ShouldBe([(0, 2L), (0, 3L)]);
        first.Free();
        Should.Throw<ObjectDisposedException>(() => Time.Await(first.Reading));
        first.Records.Count.ShouldBe(3, "Nothing more is handed out.");
        CloseAll(second);
    });

    [Fact]
    public void Subscribing_again_changes_the_topics() => RunGroup(2, () =>
    {
        CreateTopic(1, "refunds");
        GroupUser user = Join();
        Advance(1);
        user.Consumer.Subscribe(["refunds"], user);
        Advance(1);
        user.Consumer.Assignment.ShouldBe([new TopicPartition("refunds", 0)]);
        user.Told.ShouldBe(["assigned 0,1", "revoked 0,1", "assigned 0"]);
        CloseAll(user);
    });

    private void RunGroup(int partitions, Action test)
    {
        Run(partitions, test);
        Violations.ShouldBeEmpty();
        Owners.ShouldBeEmpty();
        Network.OpenSubscriptions.ShouldBe(0);
    }

    // The members are not told.
    private void Remove(params GroupUser[] users) =>
        Time.Await(Broker.Groups.LeaveAsync(Group, [.. users.Select(user => new LeavingMember(user.Consumer.MemberId!, null))], default).AsTask());

    private void Fill(int partitions, int count)
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            Append(partition, count);
        }
    }

    private static void EverythingOnce(int partitions, int count, params GroupUser[] users) => users
        .SelectMany(user => user.Records)
        .Order()
        .ShouldBe(Enumerable.Range(0, partitions).SelectMany(p => Enumerable.Range(0, count).Select(offset => (p, (long)offset))));

    private void CloseAll(params GroupUser[] users)
    {
        foreach (GroupUser user in users)
        {
            user.Free();
            Time.Await(user.DisposeAsync().AsTask());
        }
    }
}

using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Records;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Splits;

public sealed class WaitingChildTests : SplitRig
{
    private MemberIdentity _me = new("", 0);
    private int[] _owned = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Child_is_assigned_while_the_group_has_passed_all_its_ancestors(bool isClassic)
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, 1), (1, 1));
        (await StepAsync(isClassic)).ShouldBe([0]);
        (await Broker.Splits.ListWaitingAsync("g", Ct))
            .ShouldBe([new WaitingPartitionInfo(new("t", 1), 0, 2), new(new("t", 2), 0, 3), new(new("t", 3), 0, 2)]);

        await CommitAsync(_me, (0, 2));
        await UntilAssignedAsync(isClassic, 0, 1, 3);
        await CommitAsync(_me, (0, 3));
        await UntilAssignedAsync(isClassic, 0, 1, 2, 3);
        await RestartAsync(Quick);
        (await StepAsync(isClassic)).ShouldBe([0, 1, 2, 3]);

        await CommitAsync(_me, (0, 0));
        await UntilAssignedAsync(isClassic, 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_assignment_has_the_passed_children_and_none_after_a_reset(bool isClassic)
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, 3), (1, 1));
        (await StepAsync(isClassic)).ShouldBe([0, 1, 2, 3]);
        await Broker.Groups.LeaveAsync("g", [new LeavingMember(_me.MemberId)], Ct);
        (_me, _owned) = (new("", 0), []);

        await CommitAsync(null, (0, 0));

        (await StepAsync(isClassic)).ShouldBe([0]);
    }

    [Fact]
    public async Task Expired_records_need_no_commit()
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, 0), (1, 1));
        (await StepAsync(isClassic: false)).ShouldBe([0]);

        await Broker.Partitions.DeleteRecordsAsync(new(Topic.Id, 0), 2, Ct);

        await UntilAssignedAsync(isClassic: false, 0, 1, 3);
    }

    [Fact]
    public async Task Group_that_never_commits_gets_no_child_unless_it_accepts_disorder()
    {
        await RestartAsync(Quick with { FirstCommitWait = TimeSpan.Zero });
        await SplitTwiceAsync();

        (await StepAsync(isClassic: false)).ShouldBe([0]);
        (await Broker.Splits.ListWaitingAsync("g", Ct))
            .ShouldBe([new WaitingPartitionInfo(new("t", 1), 0, 2), new(new("t", 2), 0, 3), new(new("t", 3), 0, 2)]);

        await AllowUnorderedAsync();
        await UntilAssignedAsync(isClassic: false, 0, 1, 2, 3);
        (await Broker.Splits.ListWaitingAsync("g", Ct)).ShouldBeEmpty();
    }

    // Each review before a classic assignment is complete when the member gets its partitions.
    [Theory]
    [InlineData("", new long[] { 3 }, new[] { 0, 1, 2 })]
    [InlineData("", new long[] { 2 }, new[] { 0, 1 })]
    [InlineData("", new long[] { 0, 3 }, new[] { 0 })]
    [InlineData("another", new long[] { 3 }, new[] { 0 })]
    public async Task Group_without_commits_gets_the_children_whose_split_offsets_it_began_beyond(string client, long[] starts, int[] assigned)
    {
        await RestartAsync(Quick with { FirstCommitWait = TimeSpan.Zero });
        await SplitTwiceAsync();
        Broker.SplitClients.NoteStart(new(Topic.Id, 0), "", 0);
        (await StepAsync(isClassic: true)).ShouldBe([0]);

        Array.ForEach(starts, start => Broker.SplitClients.NoteStart(new(Topic.Id, 0), client, start));

        (await JoinAndSyncAsync(Topic.Partitions)).ShouldBe(assigned);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Offset_that_a_split_gave_is_no_commit_of_the_group(bool isClassic)
    {
        await RestartAsync(Quick with { FirstCommitWait = TimeSpan.Zero });
        await AllowUnorderedAsync();
        await Rig.CreateTopicAsync();
        await StepAsync(isClassic);
        await SplitAsync();
        await AppendAsync(1, KeyOf(3, 4));

        await SplitAsync();

        await UntilAssignedAsync(isClassic, 0, 1, 2, 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task New_group_learns_where_a_waiting_child_ended_when_it_joined(bool isClassic)
    {
        await SplitTwiceAsync();
        (await StepAsync(isClassic)).ShouldBe([0]);
        await AppendAsync(1, KeyOf(1, 4));
        await CommitAsync(_me, (0, 3));
        await UntilAssignedAsync(isClassic, 0, 1, 2);

        (await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1), new(Topic.Id, 2)], Ct)).Select(JoinedEnd.In).ShouldBe([1, 0]);
        (await Broker.Groups.FetchOffsetsAsync("g", null, Ct)).Count.ShouldBe(1);
        await CommitAsync(_me, (1, 2));
        (await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).Single().Offset.ShouldBe(2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Child_without_an_offset_starts_at_its_beginning_after_a_change_of_the_coordinator(bool wasAssigned)
    {
        await SplitTwiceAsync();
        await StepAsync(isClassic: false);
        await AppendAsync(1, KeyOf(1, 4));
        await (wasAssigned ? CommitAndWaitAsync() : Task.CompletedTask);
        await RestartAsync(Quick);

        await CommitAndWaitAsync();

        JoinedEnd.In((await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).Single()).ShouldBe(0);

        async Task CommitAndWaitAsync()
        {
            await CommitAsync(_me, (0, 3));
            await UntilAssignedAsync(isClassic: false, 0, 1, 2);
        }
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Joined_end_outlasts_the_members_if_they_have_committed(bool isClassic, bool commits)
    {
        await SplitTwiceAsync();
        await StepAsync(isClassic);
        await AppendAsync(1, KeyOf(1, 4));
        await (commits ? CommitAsync(_me, (0, 3)) : Task.CompletedTask);
        await Broker.Groups.LeaveAsync("g", [new LeavingMember(_me.MemberId)], Ct);
        (_me, _owned) = (new("", 0), []);
        await RestartAsync(Quick);

        await StepAsync(isClassic);
        await CommitAsync(_me, (0, 3));

        await UntilAssignedAsync(isClassic, 0, 1, 2);
        JoinedEnd.In((await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).Single()).ShouldBe(commits ? 1 : 2);
    }

    // An undelete and a promotion bring a group's offsets, but not the ends that it found when it joined.
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public async Task Group_that_brings_offsets_from_elsewhere_starts_a_child_without_one_at_its_beginning(bool isClassic, long offset)
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, offset));

        await StepAsync(isClassic);
        await CommitAsync(_me, (0, 3));

        await UntilAssignedAsync(isClassic, 0, 1, 2);
        JoinedEnd.In((await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).SingleOrDefault()).ShouldBe(0);
    }

    [Fact]
    public async Task Group_that_brings_offset_0_of_the_parent_starts_a_child_without_one_at_its_beginning()
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, 0));

        await StepAsync(isClassic: false);
        await CommitAsync(_me, (0, 3));

        await UntilAssignedAsync(isClassic: false, 0, 1, 2);
        JoinedEnd.In((await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).SingleOrDefault()).ShouldBe(0);
    }

    [Fact]
    public async Task Group_that_never_waited_resumes_a_child_without_an_offset_where_it_first_found_it()
    {
        await RestartAsync(Quick with { FirstCommitWait = TimeSpan.Zero });
        await AllowUnorderedAsync();
        await SplitTwiceAsync();
        (await StepAsync(isClassic: false)).ShouldBe([0, 1, 2, 3]);
        await CommitAsync(_me, (0, 3));
        await Broker.Groups.LeaveAsync("g", [new LeavingMember(_me.MemberId)], Ct);
        (_me, _owned) = (new("", 0), []);
        await AppendAsync(1, KeyOf(1, 4));

        await StepAsync(isClassic: false);

        JoinedEnd.In((await Broker.Groups.FetchOffsetsAsync("g", [new(Topic.Id, 1)], Ct)).SingleOrDefault()).ShouldBe(1);
    }

    [Fact]
    public async Task Kafka_Streams_joins_only_beyond_the_split_offsets_unless_its_group_allows_disorder()
    {
        await SplitTwiceAsync();
        JoinRequest join = new()
        {
            Group = "g", SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5), ProtocolType = "consumer",
            Protocols = [new GroupProtocol("stream", ConsumerProtocol.WriteSubscription(["t"]))],
        };

        JoinResult refused = await Broker.Groups.JoinAsync(join, Ct);

        refused.Error.ShouldBe(BrokerErrorCode.InconsistentGroupProtocol);
        refused.Message!.ShouldContain(GroupSettings.UnorderedSplitsName);
        await CommitAsync(null, (0, 3), (1, 1));
        (await Broker.Groups.JoinAsync(join, Ct)).Error.ShouldBe(BrokerErrorCode.None);
        await Broker.Cluster.ChangeGroupSettingsAsync("h", new Dictionary<string, string?> { [GroupSettings.UnorderedSplitsName] = "true" }, Ct);
        (await Broker.Groups.JoinAsync(join with { Group = "h" }, Ct)).Error.ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task Leader_that_does_not_know_the_children_causes_no_endless_rebalances()
    {
        await SplitTwiceAsync();
        await CommitAsync(null, (0, 3), (1, 1));

        for (int step = 0; step < 5; step++)
        {
            (await StepClassicAsync(known: 1)).ShouldBe([0]);
        }

        _me.Generation.ShouldBe(2);
    }

    [Fact]
    public async Task Leader_that_fetches_nothing_and_so_never_hears_of_a_split_gives_way_to_the_reader_of_the_parent()
    {
        await Rig.CreateTopicAsync();
        await StepClassicAsync(known: 1);
        Task<JoinResult> second = JoinAsync("");
        _me = _me with { Generation = (await JoinAsync(_me.MemberId)).Generation };
        string reader = (await second).MemberId;
        await Broker.Groups.SyncAsync(new SyncRequest { Group = "g", Member = _me, Assignments = [new(reader, Write(0))] }, Ct);

        await SplitAsync();
        await Eventually.TrueAsync(async () => await Broker.Groups.HeartbeatAsync("g", _me, Ct) == BrokerErrorCode.RebalanceInProgress);

        (await Task.WhenAll(JoinAsync(_me.MemberId), JoinAsync(reader))).ShouldAllBe(joined => joined.LeaderId == reader);
    }

    [Fact]
    public void Filtered_assignment_keeps_its_version_and_the_data_of_the_assignor()
    {
        byte[] assignment = [0, 3, .. Write(0, 1)[2..^4], 0, 0, 0, 2, 8, 9];

        ConsumerProtocol.Without(assignment, (_, partition) => partition == 1).ToArray().ShouldBe([0, 3, .. Write(0)[2..^4], 0, 0, 0, 2, 8, 9]);
        ConsumerProtocol.Without(assignment, (_, _) => true).ToArray().ShouldBe([0, 3, 0, 0, 0, 0, 0, 0, 0, 2, 8, 9]);
        ConsumerProtocol.Without(new byte[] { 1, 2, 3 }, (_, _) => true).ToArray().ShouldBe([1, 2, 3]);
    }

    private static byte[] Write(params int[] partitions) => ConsumerProtocol.WriteAssignment([("t", [.. partitions])]);

    // Partition 1 leaves 0 at offset 2. Then 2 leaves 0 at offset 3, and 3 leaves 1 at offset 1.
    private async Task SplitTwiceAsync()
    {
        await Rig.CreateTopicAsync();
        await AppendAsync(0, KeyOf(3, 4), KeyOf(3, 4));
        await SplitAsync();
        await AppendAsync(0, KeyOf(2, 4));
        await AppendAsync(1, KeyOf(3, 4));
        await SplitAsync();
    }

    private async Task CommitAsync(MemberIdentity? member, params (int Partition, long Offset)[] offsets) =>
        (await Broker.Groups.CommitOffsetsAsync("g", member, [.. offsets.Select(o => new OffsetCommit(new(Topic.Id, o.Partition), o.Offset))], Ct))
        .ShouldAllBe(error => error == BrokerErrorCode.None);

    private Task AllowUnorderedAsync() =>
        Broker.Cluster.ChangeGroupSettingsAsync("g", new Dictionary<string, string?> { [GroupSettings.UnorderedSplitsName] = "true" }, Ct);

    private Task UntilAssignedAsync(bool isClassic, params int[] partitions) =>
        Eventually.TrueAsync(async () => (await StepAsync(isClassic)).SequenceEqual(partitions));

    private async Task<int[]> StepAsync(bool isClassic)
    {
        if (isClassic)
        {
            return await StepClassicAsync(Topic.Partitions);
        }
        MemberHeartbeat request = new()
        {
            Group = "g", MemberId = "m", Epoch = _me.Generation, RebalanceTimeout = TimeSpan.FromMinutes(5), Topics = ["t"],
            Owned = [.. _owned.Select(p => new TopicPartition(Topic.Id, p))],
        };
        MemberHeartbeatResult answer = await Broker.Groups.MemberHeartbeatAsync(request, Ct);
        answer.Error.ShouldBe(BrokerErrorCode.None, answer.Message);
        _me = new("m", answer.Epoch);
        return _owned = answer.Assignment is { } assigned ? [.. assigned.Select(p => p.Partition).Order()] : _owned;
    }

    private Task<JoinResult> JoinAsync(string member) => Broker.Groups.JoinAsync(
        new JoinRequest
        {
            Group = "g", MemberId = member, SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5),
            ProtocolType = "consumer", Protocols = [new GroupProtocol("range", ConsumerProtocol.WriteSubscription(["t"]))],
        },
        Ct);

    private async Task<int[]> StepClassicAsync(int known)
    {
        if (_me.Generation > 0 && await Broker.Groups.HeartbeatAsync("g", _me, Ct) == BrokerErrorCode.None)
        {
            return _owned;
        }
        return await JoinAndSyncAsync(known);
    }

    private async Task<int[]> JoinAndSyncAsync(int known)
    {
        JoinResult joined = await JoinAsync(_me.MemberId);
        _me = new(joined.MemberId, joined.Generation);
        SyncResult synced = await Broker.Groups.SyncAsync(
            new SyncRequest { Group = "g", Member = _me, Assignments = [new(_me.MemberId, Write([.. Enumerable.Range(0, known)]))] }, Ct);
        synced.Error.ShouldBe(BrokerErrorCode.None, synced.Message);
        return _owned = [.. ConsumerProtocol.ReadAssignment(synced.Assignment.Span)!.SelectMany(topic => topic.Partitions)];
    }
}

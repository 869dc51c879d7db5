using StreamHouse.Broker.Groups;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Groups;

/// <summary>A live group moves between the classic protocol and the consumer protocol.</summary>
public sealed class ProtocolSwitchTests : IAsyncDisposable
{
    private const string Cooperative = "cooperative-sticky";

    private readonly GroupRig _rig = new(new GroupOptions { InitialRebalanceDelay = TimeSpan.Zero, MemoryBytesMax = 1 << 20, MembersMax = 3 });
    private readonly TopicDescription _topic;

    public ProtocolSwitchTests() => _topic = _rig.AddTopic("t");

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_classic_member_keeps_its_partitions_there_and_back()
    {
        JoinResult classic = await LeadAsync(Request("", []), Assignment(0, 1, 2, 3));
        TestConsumer modern = await new TestConsumer(_rig, "modern").JoinAsync("t");
        await _rig.RestartAsync();
        (_rig.Describe().Type, modern.Owned.Count).ShouldBe((GroupType.Consumer, 0));
        (await _rig.CommitAsync(GroupRig.Identity(classic), _topic)).ShouldBe(BrokerErrorCode.None);
        _rig.Heartbeat(classic).ShouldBe(BrokerErrorCode.RebalanceInProgress);

        (classic, List<int> kept) = await RejoinAsync(classic, [0, 1, 2, 3]);
        kept.ShouldBe([0, 1]);
        await TestConsumer.SettleAsync(modern);
        modern.Owned.ShouldBeEmpty();
        (classic, kept) = await RejoinAsync(classic, kept);
        await TestConsumer.SettleAsync(modern);
        (modern.Owned.Count, classic.LeaderId, _rig.Heartbeat(classic)).ShouldBe((2, "", BrokerErrorCode.None));

        await modern.LeaveAsync();
        _rig.Heartbeat(classic).ShouldBe(BrokerErrorCode.RebalanceInProgress);
        classic = await JoinAsync(Request(classic.MemberId, kept));
        await _rig.RestartAsync();
        _rig.Describe().Type.ShouldBe(GroupType.Classic);
        (await _rig.CommitAsync(GroupRig.Identity(classic), _topic)).ShouldBe(BrokerErrorCode.None);
        (await _rig.SyncAsync(classic)).Error.ShouldBe(BrokerErrorCode.RebalanceInProgress);
        (await JoinAsync(Request(classic.MemberId, kept))).LeaderId.ShouldBe(classic.MemberId);
    }

    [Fact]
    public async Task Partitions_that_a_cooperative_member_is_still_giving_up_are_not_assigned()
    {
        JoinResult classic = await LeadAsync(Request("", [0, 1, 2, 3]), Assignment(0));

        TestConsumer modern = await new TestConsumer(_rig, "modern").JoinAsync("t");

        modern.Owned.ShouldBeEmpty();
        await RejoinAsync(classic, [0]);
        await TestConsumer.SettleAsync(modern);
        modern.Owned.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Waiting_classic_members_are_told_to_join_again_and_all_memory_returns()
    {
        JoinResult classic = await LeadAsync(Request("", []), Assignment(0, 1, 2, 3));
        Task<JoinResult> waiting = JoinAsync(Request("", []));

        TestConsumer modern = await new TestConsumer(_rig, "modern").JoinAsync("t");

        (await waiting).Error.ShouldBe(BrokerErrorCode.RebalanceInProgress);
        JoinResult named = await JoinAsync(Request("", []) with { RequireMemberId = true });
        named.Error.ShouldBe(BrokerErrorCode.MemberIdRequired);
        (await JoinAsync(Request(named.MemberId, []))).Error.ShouldBe(BrokerErrorCode.None);
        await modern.LeaveAsync();
        await RejoinAsync(classic, []);
        _rig.Leave(named.MemberId);
        await JoinAsync(Request(classic.MemberId, []));
        _rig.Describe().Type.ShouldBe(GroupType.Classic);
        _rig.Leave(classic.MemberId);
        _rig.Coordinator.Table.MemoryBytes.ShouldBe(0);
    }

    [Fact]
    public async Task A_classic_member_that_was_removed_learns_that_it_has_lost_its_partitions()
    {
        JoinResult classic = await LeadAsync(Request("", []), Assignment(0, 1, 2, 3));
        TestConsumer modern = await new TestConsumer(_rig, "modern").JoinAsync("t");

        // It sends heartbeats, but never joins again.
        for (int i = 0; i < 13; i++)
        {
            _rig.Heartbeat(classic);
            _rig.Clock.Advance(GroupRig.Session / 2);
            await modern.BeatAsync();
        }

        modern.Owned.Count.ShouldBe(4);
        _rig.Heartbeat(classic).ShouldBe(BrokerErrorCode.UnknownMember);
        (await JoinAsync(Request(classic.MemberId, [0, 1, 2, 3]))).Error.ShouldBe(BrokerErrorCode.UnknownMember);
    }

    [Fact]
    public async Task A_static_member_changes_its_protocol_with_a_restart()
    {
        JoinResult classic = await LeadAsync(Request("", []) with { InstanceId = "i" }, Assignment(0, 1, 2, 3));

        TestConsumer modern = await new TestConsumer(_rig, "modern", "i").JoinAsync("t");

        (modern.Owned.Count, _rig.Heartbeat(classic, "i")).ShouldBe((4, BrokerErrorCode.FencedInstance));
        await modern.LeaveAsync(MemberHeartbeat.AwayEpoch);
        (await JoinAsync(Request("", []) with { InstanceId = "i" })).Error.ShouldBe(BrokerErrorCode.None);
        (_rig.Describe().Type, _rig.Describe().Members.Count).ShouldBe((GroupType.Classic, 1));
    }

    [Fact]
    public async Task A_refused_join_leaves_the_group_classic()
    {
        JoinResult classic = await LeadAsync(Request("", []), Assignment(0, 1, 2, 3));
        long used = _rig.Coordinator.Table.MemoryBytes;
        _rig.AddTopic("huge", 20_000);
        TestConsumer modern = new(_rig, "modern");

        (await modern.SendAsync(modern.JoinRequest("huge"))).Error.ShouldBe(BrokerErrorCode.Overloaded);
        (await modern.SendAsync(modern.JoinRequest("t") with { Assignor = "none" })).Error.ShouldBe(BrokerErrorCode.InconsistentGroupProtocol);
        (await modern.SendAsync(modern.JoinRequest("t") with { MemberId = classic.MemberId })).Error.ShouldBe(BrokerErrorCode.InvalidRequest);
        (await modern.SendAsync(modern.JoinRequest() with { Pattern = "t" })).PatternToMatch.ShouldBe("t");

        (_rig.Describe().Type, _rig.Heartbeat(classic), _rig.Coordinator.Table.MemoryBytes).ShouldBe((GroupType.Classic, BrokerErrorCode.None, used));
    }

    [Theory]
    [InlineData("connect", "range", false)]
    [InlineData("consumer", "stream", true)]
    public async Task Other_protocols_and_custom_assignors_do_not_mix_with_the_consumer_protocol(string type, string assignor, bool hasData)
    {
        byte[] metadata = [.. ConsumerProtocol.WriteSubscription(["t"])[..^4], .. hasData ? new byte[] { 0, 0, 0, 1, 7 } : [0, 0, 0, 0]];
        JoinRequest request = GroupRig.Request() with { ProtocolType = type, Protocols = [new(assignor, metadata)] };
        JoinResult classic = await LeadAsync(request, Assignment(0));
        TestConsumer modern = new(_rig, "modern");

        (await modern.SendAsync(modern.JoinRequest("t"))).Error.ShouldBe(BrokerErrorCode.GroupNotFound);
        _rig.Heartbeat(classic).ShouldBe(BrokerErrorCode.None);

        _rig.Leave(classic.MemberId);
        await modern.JoinAsync("t");
        (await JoinAsync(request)).Error.ShouldBe(BrokerErrorCode.InconsistentGroupProtocol);
    }

    private static JoinRequest Request(string memberId, List<int> owned) => GroupRig.Request(memberId) with
    {
        Protocols = [new(Cooperative, (byte[])[0, 1, .. ConsumerProtocol.WriteSubscription(["t"])[2..], .. Assignment([.. owned])[2..^4]])],
    };

    private static byte[] Assignment(params int[] partitions) => ConsumerProtocol.WriteAssignment([("t", [.. partitions])]);

    private Task<JoinResult> JoinAsync(JoinRequest request) => _rig.Coordinator.JoinAsync(request, default).Soon();

    private async Task<JoinResult> LeadAsync(JoinRequest request, byte[] assignment)
    {
        JoinResult joined = await JoinAsync(request);
        SyncRequest sync = new() { Group = GroupRig.Group, Member = GroupRig.Identity(joined), Assignments = [new(joined.MemberId, assignment)] };
        (await _rig.Coordinator.SyncAsync(sync, default).Soon()).Error.ShouldBe(BrokerErrorCode.None);
        return joined;
    }

    private async Task<(JoinResult Joined, List<int> Assigned)> RejoinAsync(JoinResult before, List<int> owned)
    {
        JoinResult joined = await JoinAsync(Request(before.MemberId, owned));
        SyncResult synced = await _rig.SyncAsync(joined).Soon();
        synced.Error.ShouldBe(BrokerErrorCode.None);
        return (joined, [.. ConsumerProtocol.ReadAssignment(synced.Assignment.Span)!.SelectMany(t => t.Partitions)]);
    }
}

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>Consumer groups of the real process, called without the client library.</summary>
[Quick]
public sealed class GroupServiceTests(SharedServer server) : IClassFixture<SharedServer>
{
    private readonly GrpcChannel _channel = server.Channel;
    private readonly string _group = $"g-{Guid.NewGuid():n}";

    [Fact]
    public async Task Two_members_share_a_topic_and_one_takes_over_when_the_other_leaves()
    {
        string topic = await _channel.CreateTopicAsync(partitions: 4);
        JoinGroupResponse first = await JoinAsync();
        (first.Generation, first.LeaderId, first.Protocol).ShouldBe((1, first.MemberId, "range"));
        await SyncAsync(first, (first.MemberId, Assignment(topic, 0, 1, 2, 3)));

        Task<JoinGroupResponse> joining = JoinAsync();
        GroupHeartbeatRequest heartbeat = new() { Group = _group, Member = Identity(first) };
        await Eventually.TrueAsync(async () => (await CallAsync(GroupService.Heartbeat, heartbeat)).RebalanceInProgress);
        first = await JoinAsync(first.MemberId);
        JoinGroupResponse second = await joining;
        (first.Generation, second.Generation, second.LeaderId).ShouldBe((2, 2, first.MemberId));
        first.Members.Select(m => m.MemberId).ShouldBe([first.MemberId, second.MemberId]);
        Task<SyncGroupResponse> waiting = SyncAsync(second);
        await SyncAsync(first, (first.MemberId, Assignment(topic, 0, 1)), (second.MemberId, Assignment(topic, 2, 3)));
        (await waiting).Assignment.ShouldBe(Assignment(topic, 2, 3));

        DescribeGroupResponse described = await CallAsync(GroupService.Describe, new DescribeGroupRequest { Group = _group });
        (described.State, described.Generation, described.Protocol, described.ProtocolType).ShouldBe((GroupState.Stable, 2, "range", "consumer"));
        described.Members.Select(m => (m.ClientId, m.ClientHost)).ShouldBe([("test", "/127.0.0.1"), ("test", "/127.0.0.1")]);
        described.Members[1].Assigned.ShouldHaveSingleItem().Partitions.ShouldBe([2, 3]);

        LeaveGroupResponse left = await CallAsync(GroupService.Leave, new LeaveGroupRequest
        {
            Group = _group, Members = { new LeavingMember { MemberId = second.MemberId }, new LeavingMember { MemberId = "nobody" } },
        });
        left.Members.Select(m => m.Error?.Code).ShouldBe([null, ErrorCode.UnknownMember]);
        first = await JoinAsync(first.MemberId);
        (first.Generation, first.Members.Count).ShouldBe((3, 1));
    }

    [Fact]
    public async Task Offsets_are_committed_by_members_of_the_generation_only()
    {
        string topic = await _channel.CreateTopicAsync(partitions: 2);
        JoinGroupResponse member = await JoinAsync();
        await SyncAsync(member, (member.MemberId, Assignment(topic, 0, 1)));
        CommitOffsetsRequest commit = new()
        {
            Group = _group,
            Member = Identity(member),
            Offsets =
            {
                new GroupOffset { Topic = topic, Partition = 0, Offset = 5, LeaderEpoch = 3, Metadata = "note" },
                new GroupOffset { Topic = "nowhere", Partition = 0, Offset = 5, LeaderEpoch = -1 },
                new GroupOffset { Topic = topic, Partition = 9, Offset = 5, LeaderEpoch = -1 },
            },
        };

        CommitOffsetsResponse outcome = await CallAsync(GroupService.Commit, commit);
        outcome.Errors.Select(e => (e.Code, e.Topic, e.Partition)).ShouldBe([(ErrorCode.UnknownTopic, "nowhere", 0), (ErrorCode.UnknownPartition, topic, 9)]);

        commit.Member = Identity(member, generation: 7);
        (await RefusalAsync(GroupService.Commit, commit)).ShouldBe(ErrorCode.IllegalGeneration);
        commit.Member = null;
        (await RefusalAsync(GroupService.Commit, commit)).ShouldBe(ErrorCode.GroupNotEmpty);
        (await RefusalAsync(GroupService.Delete, new DeleteGroupRequest { Group = _group })).ShouldBe(ErrorCode.GroupNotEmpty);

        FetchGroupOffsetsResponse fetched = await CallAsync(
            AdminService.FetchGroupOffsets, new FetchGroupOffsetsRequest { Group = _group, Topic = topic, Partitions = { 0, 1 } });
        fetched.Offsets.Select(o => (o.Partition, o.Offset, o.LeaderEpoch, o.Metadata)).ShouldBe([(0, 5L, 3L, "note"), (1, -1L, -1L, "")]);

        await CallAsync(GroupService.Leave, new LeaveGroupRequest { Group = _group, Members = { new LeavingMember { MemberId = member.MemberId } } });
        (await CallAsync(GroupService.List, new ListConsumerGroupsRequest { States = { GroupState.Empty }, ProtocolTypes = { "consumer" } })).Groups
            .ShouldContain(g => g.Group_ == _group && g.State == GroupState.Empty);
        await CallAsync(GroupService.Delete, new DeleteGroupRequest { Group = _group });
        (await RefusalAsync(GroupService.Describe, new DescribeGroupRequest { Group = _group })).ShouldBe(ErrorCode.GroupNotFound);
    }

    [Fact]
    public async Task Commit_without_a_leader_epoch_leaves_it_unknown()
    {
        string topic = await _channel.CreateTopicAsync();
        await CallAsync(GroupService.Commit, new CommitOffsetsRequest { Group = _group, Offsets = { new GroupOffset { Topic = topic, Offset = 5 } } });
        await CallAsync(
            AdminService.CommitGroupOffsets,
            new CommitGroupOffsetsRequest { Group = $"{_group}-admin", Offsets = { new GroupOffset { Topic = topic, Offset = 5 } } });

        foreach (string group in new[] { _group, $"{_group}-admin" })
        {
            FetchGroupOffsetsResponse fetched = await CallAsync(AdminService.FetchGroupOffsets, new FetchGroupOffsetsRequest { Group = group });
            fetched.Offsets.ShouldHaveSingleItem().LeaderEpoch.ShouldBe(-1);
        }
    }

    private async Task<JoinGroupResponse> JoinAsync(string memberId = "")
    {
        JoinGroupRequest request = new()
        {
            Group = _group,
            MemberId = memberId,
            ClientId = "test",
            SessionTimeoutMs = 600_000,
            RebalanceTimeoutMs = 600_000,
            ProtocolType = "consumer",
            Protocols = { new GroupProtocol { Name = "range", Metadata = ByteString.CopyFrom(0, 0, 0, 0, 0, 0) } },
        };
        JoinGroupResponse joined = await CallAsync(GroupService.Join, request);
        if (joined.MemberIdRequired)
        {
            request.MemberId = joined.MemberId;
            joined = await CallAsync(GroupService.Join, request);
        }
        return joined;
    }

    private Task<SyncGroupResponse> SyncAsync(JoinGroupResponse member, params (string MemberId, ByteString Assignment)[] assignments)
    {
        SyncGroupRequest request = new() { Group = _group, Member = Identity(member) };
        request.Assignments.AddRange(assignments.Select(a => new MemberAssignment { MemberId = a.MemberId, Assignment = a.Assignment }));
        return CallAsync(GroupService.Sync, request);
    }

    private static GroupMemberIdentity Identity(JoinGroupResponse member, int? generation = null) =>
        new() { MemberId = member.MemberId, Generation = generation ?? member.Generation };

    /// <summary>An assignment in the format of Kafka's consumer protocol: version 0, one topic, no user data.</summary>
    private static ByteString Assignment(string topic, params int[] partitions)
    {
        List<byte> bytes = [0, 0, 0, 0, 0, 1, 0, (byte)topic.Length, .. System.Text.Encoding.UTF8.GetBytes(topic), 0, 0, 0, (byte)partitions.Length];
        foreach (int partition in partitions)
        {
            bytes.AddRange([0, 0, 0, (byte)partition]);
        }
        bytes.AddRange([255, 255, 255, 255]);
        return ByteString.CopyFrom([.. bytes]);
    }

    private async Task<ErrorCode> RefusalAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>, new() =>
        (await Should.ThrowAsync<RpcException>(() => CallAsync(method, request))).Detail()!.Code;

    private Task<TResponse> CallAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>, new() => _channel.UnaryAsync(method, request);
}

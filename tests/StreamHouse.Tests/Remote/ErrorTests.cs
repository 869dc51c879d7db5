using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Hosting.Peers;
using StreamHouse.Records;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Listening;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Rpc;
using Acks = StreamHouse.Rpc.V1.Acks;
using FetchRequest = StreamHouse.Rpc.V1.FetchRequest;
using GroupProtocol = StreamHouse.Rpc.V1.GroupProtocol;

namespace StreamHouse.Tests.Remote;

/// <summary>Clients of an API server get the same errors as those of the agent that leads the partitions. All requests use real gRPC ports.</summary>
public sealed class ErrorTests : IAsyncLifetime
{
    private const long Producer = 77;

    private readonly List<GrpcTestServer> _servers = [];
    private readonly PeersWithFaults _peers = new();
    private ClusterRig _rig = null!;
    private ClusterProcess _agent = null!;
    private MemberIdentity _member;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _agent = await _rig.AddAsync("agent", zone: "east", listen: ListenAsync);
        ClusterProcess api = await _rig.AddAsync("api", capacity: 0, zone: "west", peers: _peers, listen: ListenAsync);
        await _rig.SettleAsync();
        foreach ((string name, string key, string value) in new[]
        {
            ("t", "retention.ms", "-1"), ("small", "max.message.bytes", "100"), ("compacted", "cleanup.policy", "compact"),
            ("dated", "message.timestamp.before.max.ms", "1000"),
        })
        {
            await api.Broker.TopicAdmin.CreateAsync(name, 1, null, TopicConfig.Parse(new Dictionary<string, string> { [key] = value }), Ct);
            await Eventually.TrueAsync(() =>
                _agent.Broker.Topics.Find(name) is { } topic && _agent.Broker.Partitions.Describe(new TopicPartition(topic.Id, 0)).Online);
        }
        await Eventually.TrueAsync(
            async () => await AskAsync(_servers[1], c => ProduceAsync(c, "t", EngineRig.Batch(["old"]))) is { IsError: false });
        await ProduceAsync(_servers[1].Channel.CreateCallInvoker(), "t", EngineRig.Batch(["a"], Producer, 0, epoch: 1)).Soon();
        await _agent.Broker.Partitions.DeleteRecordsAsync(new TopicPartition(_agent.Broker.Topics.Find("t")!.Id, 0), 1, Ct);
        _member = await _agent.JoinAsync("g");
        byte[] subscription = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255];
        foreach (JoinRequest request in new[]
        {
            GroupRig.Request(instance: "static") with { Group = "fixed" },
            GroupRig.Request() with { Group = "subscribed", Protocols = [new StreamHouse.Contracts.Groups.GroupProtocol("range", subscription)] },
        })
        {
            (await _agent.Groups.JoinAsync(ClusterProcess.Lasting(request), Ct).Soon()).Error.ShouldBe(BrokerErrorCode.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        await _peers.DisposeAsync();
        foreach (GrpcTestServer server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Errors_of_requests_are_those_of_the_agent()
    {
        foreach ((ErrorCode code, Func<CallInvoker, Task<IMessage>> request) in Requests())
        {
            Answer direct = await AskAsync(_servers[0], request);
            direct.Text.ShouldContain($"\"name\": \"{code}\"", Case.Sensitive);

            // An API server learns of deleted records a moment later than the agent.
            await Eventually.ValueAsync(() => AskAsync(_servers[1], request), forwarded => forwarded == direct, $"{direct}");
        }
    }

    /// <summary>The codes that no request can provoke here, and all others: an agent answers with each of them.</summary>
    [Fact]
    public async Task Every_error_code_passes_through()
    {
        foreach (BrokerErrorCode code in Enum.GetValues<BrokerErrorCode>().Where(c => c != BrokerErrorCode.None))
        {
            _peers.Fault = code;
            ErrorDetail expected = BrokerErrors.Detail(code, "The test says so.");

            (await AskAsync(_servers[1], c => DescribeAsync(c, "g"))).ShouldBe(AnswerOf(expected), $"{code}");
            (expected.Topic, expected.Partition) = ("t", 0);
            (await AskAsync(_servers[1], c => ProduceAsync(c, "t", EngineRig.Batch(["x"])))).ShouldBe(AnswerOf(expected), $"{code}");
        }
    }

    [Fact]
    public async Task Servers_tell_their_zone()
    {
        foreach ((GrpcTestServer server, string zone) in _servers.Zip(["east", "west"]))
        {
            AdminService.AdminServiceClient admin = new(server.Channel);
            GetStatusResponse status = new();

            // On a busy machine, a health check can time out.
            await Eventually.TrueAsync(async () =>
                !(status = await admin.GetStatusAsync(new GetStatusRequest { WithoutUsage = true }, cancellationToken: Ct)).IsUnavailable);

            (status.Zone, status.Objects).ShouldBe((zone, null));
        }
    }

    private IEnumerable<(ErrorCode, Func<CallInvoker, Task<IMessage>>)> Requests()
    {
        byte[] batch = EngineRig.Batch(["value"]);
        yield return (ErrorCode.UnknownTopic, c => ProduceAsync(c, "none", batch));
        yield return (ErrorCode.UnknownPartition, c => ProduceAsync(c, "t", batch, partition: 9));
        yield return (ErrorCode.CorruptBatch, c => ProduceAsync(c, "t", [.. batch[..^1], (byte)~batch[^1]]));
        yield return (ErrorCode.InvalidRecord, c => ProduceAsync(c, "compacted", batch));
        yield return (ErrorCode.InvalidTimestamp, c => ProduceAsync(c, "dated", batch));
        yield return (ErrorCode.BatchTooLarge, c => ProduceAsync(c, "small", EngineRig.Batch([new string('x', 200)])));
        yield return (ErrorCode.UnsupportedCompression, c => ProduceAsync(c, "t", WithUnknownCodec(batch)));
        yield return (ErrorCode.OutOfOrderSequence, c => ProduceAsync(c, "t", EngineRig.Batch(["x"], Producer, 5, epoch: 1)));
        yield return (ErrorCode.InvalidProducerEpoch, c => ProduceAsync(c, "t", EngineRig.Batch(["x"], Producer, 1, epoch: 0)));
        yield return (ErrorCode.InvalidRequest, c => ProduceAsync(c, "t", batch, acks: (Acks)9));
        yield return (ErrorCode.UnknownTopic, c => FetchAsync(c, "none", 0, 0));
        yield return (ErrorCode.UnknownPartition, c => FetchAsync(c, "t", 9, 0));
        yield return (ErrorCode.OffsetOutOfRange, c => FetchAsync(c, "t", 0, 0));
        yield return (ErrorCode.OffsetOutOfRange, c => FetchAsync(c, "t", 0, 100));
        yield return (ErrorCode.OffsetOutOfRange, c => SubscribeAsync(c, "t", 0, 100));
        yield return (ErrorCode.UnknownPartition, c => SubscribeAsync(c, "t", 9, 0));

        yield return (ErrorCode.TopicAlreadyExists, async c => await Admin(c).CreateTopicAsync(new CreateTopicRequest { Name = "t" }));
        yield return (ErrorCode.InvalidTopic, async c => await Admin(c).CreateTopicAsync(new CreateTopicRequest { Name = "a/b" }));
        yield return (ErrorCode.InvalidPartitions, async c => await Admin(c).CreateTopicAsync(new CreateTopicRequest { Name = "n", Partitions = -1 }));
        yield return (ErrorCode.InvalidConfig, async c => await Admin(c).CreateTopicAsync(new CreateTopicRequest { Name = "n", Configs = { ["x"] = "y" } }));
        yield return (ErrorCode.UnknownTopic, async c => await Admin(c).GetTopicAsync(new GetTopicRequest { Topic = "none" }));
        yield return (ErrorCode.UnknownTopic, async c => await Admin(c).DeleteTopicAsync(new DeleteTopicRequest { Topic = "none" }));
        yield return (ErrorCode.UnknownPartition, async c => await Admin(c).ListOffsetsAsync(new ListOffsetsRequest { Topic = "t", Partitions = { 9 } }));
        yield return (ErrorCode.OffsetOutOfRange, async c => await Admin(c).DeleteRecordsAsync(
            new DeleteRecordsRequest { Topic = "t", Partitions = { new DeleteRecordsRequest.Types.Partition { BeforeOffset = 100 } } }));

        GroupMemberIdentity member = new() { MemberId = _member.MemberId, Generation = _member.Generation };
        GroupMemberIdentity old = new() { MemberId = _member.MemberId, Generation = _member.Generation + 1 };
        GroupMemberIdentity other = new() { MemberId = "other", Generation = 1 };
        GroupMemberIdentity replaced = new() { MemberId = "other", Generation = 1, InstanceId = "static" };
        yield return (ErrorCode.GroupNotFound, c => DescribeAsync(c, "none"));
        yield return (ErrorCode.InvalidGroupId, async c => await Groups(c).CommitAsync(new CommitOffsetsRequest { Member = member }));
        yield return (ErrorCode.OffsetMetadataTooLarge, c => CommitAsync(c, "g", member, new string('x', 5000)));
        yield return (ErrorCode.IllegalGeneration, c => CommitAsync(c, "g", old));
        yield return (ErrorCode.GroupNotEmpty, c => CommitAsync(c, "g", null));
        yield return (ErrorCode.UnknownMember, async c => await Groups(c).HeartbeatAsync(new GroupHeartbeatRequest { Group = "g", Member = other }));
        yield return (ErrorCode.FencedInstance, async c => await Groups(c).HeartbeatAsync(new GroupHeartbeatRequest { Group = "fixed", Member = replaced }));
        yield return (ErrorCode.UnknownMember, async c => await Groups(c).LeaveAsync(
            new LeaveGroupRequest { Group = "g", Members = { new StreamHouse.Rpc.V1.LeavingMember { MemberId = "other" } } }));
        yield return (ErrorCode.IllegalGeneration, async c => await Groups(c).SyncAsync(new SyncGroupRequest { Group = "g", Member = old }));
        yield return (ErrorCode.InvalidSessionTimeout, c => JoinAsync(c, "range", sessionTimeoutMs: 1));
        yield return (ErrorCode.InconsistentGroupProtocol, c => JoinAsync(c, "unknown", sessionTimeoutMs: 10_000));
        yield return (ErrorCode.GroupNotEmpty, async c => await Groups(c).DeleteAsync(new DeleteGroupRequest { Group = "g" }));
        yield return (ErrorCode.GroupSubscribedToTopic, async c => await Groups(c).DeleteOffsetsAsync(
            new DeleteOffsetsRequest { Group = "subscribed", Topics = { new TopicPartitions { Topic = "t", Partitions = { 0 } } } }));
    }

    private static AdminService.AdminServiceClient Admin(CallInvoker server) => new(server);

    private static GroupService.GroupServiceClient Groups(CallInvoker server) => new(server);

    private static async Task<IMessage> ProduceAsync(CallInvoker server, string topic, byte[] batch, int partition = 0, Acks acks = Acks.All) =>
        await new ProducerService.ProducerServiceClient(server).ProduceAsync(
            new ProduceRequest { Topic = topic, Partition = partition, Acks = acks, Batch = ByteString.CopyFrom(batch) }, cancellationToken: Ct);

    private static async Task<IMessage> FetchAsync(CallInvoker server, string topic, int partition, long offset) =>
        await new ConsumerService.ConsumerServiceClient(server).FetchAsync(
            new FetchRequest { Topic = topic, Partition = partition, Offset = offset }, cancellationToken: Ct);

    private static async Task<IMessage> SubscribeAsync(CallInvoker server, string topic, int partition, long offset)
    {
        PartitionStart start = new() { Partition = partition, Start = new StartPosition { Offset = offset } };
        using AsyncServerStreamingCall<SubscribeResponse> call =
            new ConsumerService.ConsumerServiceClient(server).Subscribe(new SubscribeRequest { Topic = topic, Partitions = { start } }, cancellationToken: Ct);
        (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        return call.ResponseStream.Current;
    }

    private static async Task<IMessage> DescribeAsync(CallInvoker server, string group) =>
        await Groups(server).DescribeAsync(new DescribeGroupRequest { Group = group }, cancellationToken: Ct);

    private static async Task<IMessage> CommitAsync(CallInvoker server, string group, GroupMemberIdentity? member, string metadata = "") =>
        await Groups(server).CommitAsync(new CommitOffsetsRequest
        {
            Group = group, Member = member, Offsets = { new StreamHouse.Rpc.V1.GroupOffset { Topic = "t", Offset = 1, Metadata = metadata } },
        });

    private static async Task<IMessage> JoinAsync(CallInvoker server, string protocol, int sessionTimeoutMs) =>
        await Groups(server).JoinAsync(new JoinGroupRequest
        {
            Group = "g",
            InstanceId = "new",
            SessionTimeoutMs = sessionTimeoutMs,
            ProtocolType = "consumer",
            Protocols = { new GroupProtocol { Name = protocol } },
        });

    private static byte[] WithUnknownCodec(byte[] batch)
    {
        byte[] changed = [.. batch];
        changed[RecordBatchLayout.Attributes + 1] |= 7;
        BinaryPrimitives.WriteUInt32BigEndian(changed.AsSpan(RecordBatchLayout.Crc), new RecordBatchView(changed).ComputeCrc());
        return changed;
    }

    private static Answer AnswerOf(ErrorDetail detail) => new(true, $"{(StatusCode)detail.GrpcStatus} {detail.Message} {detail}");

    private static async Task<Answer> AskAsync(GrpcTestServer server, Func<CallInvoker, Task<IMessage>> request)
    {
        try
        {
            return new Answer(false, $"{await request(server.Channel.CreateCallInvoker()).Soon()}");
        }
        catch (RpcException e)
        {
            // Some messages have the current time in milliseconds.
            return new Answer(true, Regex.Replace($"{e.Status.StatusCode} {e.Status.Detail} {e.Detail()}", "[0-9]{13}", "now"));
        }
    }

    private async Task<Uri> ListenAsync(LocalBroker broker)
    {
        _servers.Add(await GrpcTestServer.StartAsync(
            broker, configure: static app => ((IEndpointRouteBuilder)app).MapGrpcService<PeerService>(),
            register: services => PeerService.Register(services.AddSingleton(new ServerIdentity(null)), broker.Peer)));
        return _servers[^1].Address;
    }

    private sealed record Answer(bool IsError, string Text);

    /// <summary>Calls the agent at its gRPC port, unless a test wants its answer to be an error.</summary>
    private sealed class PeersWithFaults : IPeerCalls, IAsyncDisposable
    {
        private readonly GrpcPeerCalls _calls = new(tls: null, NullLogger.Instance) { ConnectTimeout = Eventually.Limit };

        public BrokerErrorCode? Fault { get; set; }

        public Task<PeerAnswer> AppendAsync(ClusterNode leader, in PeerAppend append) => Fault is { } fault
            ? Task.FromResult(new PeerAnswer(PeerArrival.Answered, PeerMessages.Of(PeerMessages.Of(AppendResult.Refused(fault, "The test says so."), 1))))
            : _calls.AppendAsync(leader, append);

        public Task<IReadOnlyList<PartitionNews>?> AwaitNewsAsync(ClusterNode leader, IReadOnlyList<KnownEnd> known, TimeSpan wait) =>
            _calls.AwaitNewsAsync(leader, known, wait);

        public Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct) =>
            Fault is { } fault ? throw new BrokerException(fault, "The test says so.") : _calls.AskGroupAsync(coordinator, call, ct);

        public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(ClusterNode leader, TopicPartition partition, CancellationToken ct) =>
            _calls.ListProducersAsync(leader, partition, ct);

        public Task WriteMarkerAsync(ClusterNode leader, TopicPartition partition, TransactionMarker marker, CancellationToken ct) =>
            _calls.WriteMarkerAsync(leader, partition, marker, ct);

        public Task<long> DeleteRecordsAsync(ClusterNode leader, TopicPartition partition, long offset, CancellationToken ct) =>
            _calls.DeleteRecordsAsync(leader, partition, offset, ct);

        public Task RefreshTopicsAsync(ClusterNode server) => _calls.RefreshTopicsAsync(server);

        public Task<WitnessAnswer?> AskWitnessAsync(ClusterNode witness, WitnessQuestion question) => _calls.AskWitnessAsync(witness, question);

        public Task<byte[]?> AskReplicasAsync(ClusterNode node, byte[] question, CancellationToken ct) => Task.FromResult<byte[]?>(null);

        public Task<IReadOnlyList<TailAnswer>> ReadTailsAsync(ClusterNode leader, TailRequest request, CancellationToken ct) =>
            _calls.ReadTailsAsync(leader, request, ct);

        public Task<OffsetAnswer> FindOffsetAsync(ClusterNode leader, OffsetQuestion question, CancellationToken ct) =>
            _calls.FindOffsetAsync(leader, question, ct);

        public void Forget(Func<Guid, bool> hasLeft) => _calls.Forget(hasLeft);

        public ValueTask DisposeAsync() => _calls.DisposeAsync();
    }
}

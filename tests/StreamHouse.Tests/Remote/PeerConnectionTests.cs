using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Hosting.Peers;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Rpc;
using Wire = StreamHouse.Rpc.Peer.V1;

namespace StreamHouse.Tests.Remote;

/// <summary>The connections between two servers, on a real port.</summary>
public sealed class PeerConnectionTests : IAsyncLifetime
{
    private static readonly TopicId Topic = new(new Guid("3fa85f64-5717-4562-b3fc-2c963f66afa6"));

    // On a busy machine a connection can take longer than a fleet allows.

    private readonly GrpcPeerCalls _calls = new(tls: null, NullLogger.Instance) { ConnectTimeout = Eventually.Limit };
    private readonly ConcurrentQueue<string> _requests = new();
    private ClusterRig _rig = null!;
    private ClusterProcess _agent = null!;
    private GrpcTestServer _server = null!;
    private ClusterNode _node = null!;
    private RequestDelegate? _instead;

    private Wire.PeerService.PeerServiceClient Stranger => new(_server.Channel);

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _agent = await _rig.AddAsync("agent");
        _server = await GrpcTestServer.StartAsync(
            _agent.Broker, new GrpcOptions { StreamWindowBytes = 64 * 1024, ResponseBufferBytesMax = 16 * 1024 },
            configure: app => ((IEndpointRouteBuilder)app).MapGrpcService<PeerService>().Finally(endpoint =>
            {
                RequestDelegate serve = endpoint.RequestDelegate!;
                endpoint.RequestDelegate = context => ServeAsync(context, serve);
            }),
            register: services => PeerService.Register(services, _agent.Broker.Peer));
        _node = NodeAt(_server.Address.Authority);
    }

    public async ValueTask DisposeAsync()
    {
        await _calls.DisposeAsync();
        await _server.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task Partitions_share_five_connections()
    {
        PeerAnswer[] answers = await Task.WhenAll(Enumerable.Range(0, 100).Select(p => AppendAsync(_calls, _node, p)));

        answers.ShouldAllBe(a => a.Arrival == PeerArrival.Answered);
        _server.Connections.ShouldBe(5);
    }

    [Fact]
    [Full]
    public async Task Idle_connection_closes_and_the_next_batch_opens_another()
    {
        await using GrpcPeerCalls calls =
            new(tls: null, NullLogger.Instance) { IdleMax = TimeSpan.FromMilliseconds(200), ConnectTimeout = Eventually.Limit };
        (await AppendAsync(calls, _node)).Arrival.ShouldBe(PeerArrival.Answered);

        await Eventually.TrueAsync(() => Task.FromResult(_server.Connections == 0));

        (await AppendAsync(calls, _node)).Arrival.ShouldBe(PeerArrival.Answered);
    }

    /// <summary>Otherwise a batch without a producer id would fail instead of going to the next leader.</summary>
    [Fact]
    public async Task Batch_for_a_server_that_never_accepts_the_stream_is_not_sent()
    {
        using TcpListener dying = new(IPAddress.Loopback, 0);
        dying.Start();

        Task<PeerAnswer> answer = AppendAsync(_calls, NodeAt($"{dying.LocalEndpoint}"));
        await Eventually.TrueAsync(() => dying.Pending() || answer.IsCompleted);
        dying.Stop();

        (await answer).Arrival.ShouldBe(PeerArrival.NotSent);
    }

    [Fact]
    public async Task Requests_whose_responses_are_lost_have_an_unknown_outcome_and_are_sent_once()
    {
        _instead = static async context =>
        {
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.FlushAsync(CancellationToken.None);
            await context.Request.Body.ReadExactlyAsync(new byte[1], CancellationToken.None);
            context.Abort();
        };

        (await AppendAsync(_calls, _node)).Arrival.ShouldBe(PeerArrival.Unknown);
        (await Should.ThrowAsync<BrokerException>(() => _calls.AskGroupAsync(_node, new DeleteGroupCall("g"), Ct))).Code.ShouldBe(BrokerErrorCode.TimedOut);

        _requests.ShouldBe(["Append", "AskGroup"]);
    }

    [Fact]
    public async Task Server_that_requires_a_certificate_refuses_a_batch_with_its_reason()
    {
        _instead = static context =>
        {
            context.Response.ContentType = "application/grpc";
            (context.Response.Headers["grpc-status"], context.Response.Headers["grpc-message"]) = ("16", "No certificate.");
            return Task.CompletedTask;
        };
        for (int i = 0; i < 10; i++)
        {
            AppendResult result = (await AppendAsync(_calls, _node)).Result;

            (result.Error, result.Message).ShouldBe((BrokerErrorCode.NotLeader, "The connection to the partition's leader failed: No certificate."));
        }
    }

    /// <summary>The connections to a server that has left close at any time. An exception would stop the partition's lane for ever.</summary>
    [Fact]
    public async Task Requests_on_closed_connections_fail_as_others_do()
    {
        await _calls.AwaitNewsAsync(_node, [new KnownEnd(new TopicPartition(Topic, 0), 0)], TimeSpan.Zero);
        await _calls.DisposeAsync();

        (await AppendAsync(_calls, _node)).Arrival.ShouldBe(PeerArrival.NotSent);
        (await _calls.AwaitNewsAsync(_node, [], TimeSpan.Zero)).ShouldBeNull();
        await Should.ThrowAsync<BrokerException>(() => _calls.AskGroupAsync(_node, new ListGroupsCall(), Ct));
    }

    /// <summary>Without TLS, every client can call the service.</summary>
    [Fact]
    public async Task Huge_request_is_refused_before_it_is_read()
    {
        using HttpClient client = new();
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(_server.Address, "/streamhouse.peer.v1.PeerService/AskGroup"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([0, 0x40, 0, 0, 0]) { Headers = { ContentType = new("application/grpc") } },
        };

        using HttpResponseMessage response = await client.SendAsync(request, Ct);

        response.Headers.GetValues("grpc-status").ShouldBe([$"{(int)StatusCode.ResourceExhausted}"]);
    }

    [Fact]
    [Full]
    public async Task Sender_that_reads_no_responses_has_to_wait()
    {
        using AsyncDuplexStreamingCall<Wire.AppendRequest, Wire.AppendResponse> call = Stranger.Append(cancellationToken: Ct);
        Wire.AppendRequest request = new()
        {
            Sender = ByteString.CopyFrom(new byte[16]), Partition = PeerMessages.Of(new TopicPartition(Topic, 0)), Batch = ByteString.CopyFrom(new byte[100]),
        };

        int sent = 0;
        Task writing = Task.CompletedTask;
        while (writing.IsCompletedSuccessfully)
        {
            (++sent).ShouldBeLessThan(100_000);
            writing = call.RequestStream.WriteAsync(request, Ct);
            await Task.WhenAny(writing, RealTime.PassAsync(500, Ct));
        }

        for (; sent > 0; sent--)
        {
            (await call.ResponseStream.MoveNext(Ct).Soon()).ShouldBeTrue();
        }
    }

    [Fact]
    public async Task Malformed_requests_are_errors_of_the_sender()
    {
        using AsyncDuplexStreamingCall<Wire.AppendRequest, Wire.AppendResponse> append = Stranger.Append(cancellationToken: Ct);
        await append.RequestStream.WriteAsync(new Wire.AppendRequest { Batch = ByteString.CopyFrom(1) }, Ct);
        Task[] calls =
        [
            append.ResponseStream.MoveNext(Ct),
            Stranger.ListProducersAsync(new(), cancellationToken: Ct).ResponseAsync,
            Stranger.AskGroupAsync(new() { Kind = nameof(JoinCall), Call = ByteString.CopyFromUtf8("{") }, cancellationToken: Ct).ResponseAsync,
        ];

        foreach (Task call in calls)
        {
            (await Should.ThrowAsync<RpcException>(call)).StatusCode.ShouldBe(StatusCode.InvalidArgument);
        }
    }

    private static ClusterNode NodeAt(string address) => new(
        new Session(Guid.NewGuid(), "agent", new Dictionary<string, string> { ["grpc"] = $"http://{address}" }), 1, false, false, SessionReport.None);

    private Task ServeAsync(HttpContext context, RequestDelegate serve)
    {
        _requests.Enqueue(context.Request.Path.Value!.Split('/')[^1]);
        return (_instead ?? serve)(context);
    }

    private async Task<PeerAnswer> AppendAsync(GrpcPeerCalls calls, ClusterNode leader, int partition = 0)
    {
        byte[] batch = EngineRig.Batch(["value"]);
        SharedBuffer buffer = _agent.Broker.Buffers.Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        AppendRequest request = new(new TopicPartition(Topic, partition), new BufferSlice(buffer, 0, batch.Length), Acks.All);
        PeerAnswer answer = await calls.AppendAsync(leader, new PeerAppend(request, Attempt: 0, Position: 0, Missing: null)).Soon();
        buffer.Release();
        return answer;
    }
}

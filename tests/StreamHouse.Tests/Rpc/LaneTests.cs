using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using Call = Grpc.Core.AsyncDuplexStreamingCall<StreamHouse.Rpc.V1.ProduceStreamRequest, StreamHouse.Rpc.V1.ProduceStreamResponse>;

namespace StreamHouse.Tests.Rpc;

/// <summary>A busy produce stream moves to a lane, over real sockets and threads.</summary>
public sealed class LaneTests : IAsyncLifetime
{
    private static readonly byte[] Small = EngineRig.Batch(["a"]);

    private EngineRig _engine = null!;
    private GrpcTestServer _server = null!;
    private StreamHouse.Contracts.Topics.TopicDescription _topic = null!;
    private volatile bool _hasMoved;

    public async ValueTask InitializeAsync()
    {
        _engine = await EngineRig.StartAsync();
        _topic = await _engine.CreateTopicAsync();
        _server = await GrpcTestServer.StartAsync(_engine.Broker);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _engine.DisposeAsync();
    }

    [Fact]
    public async Task Batches_of_several_threads_keep_their_order_across_the_move()
    {
        await using GrpcTransport transport = Connect(_server.Address.Port);
        byte[] large = EngineRig.Batch([new string('v', 200_000)]);
        long sent = 0;

        await Task.WhenAll(Task.Run(SendAsync, Ct), Task.Run(SendAsync, Ct), Task.Run(SendAsync, Ct)).WaitAsync(Eventually.Limit, Ct);

        _engine.Status(_topic).HighWatermark.ShouldBe(sent);
        await transport.DisposeAsync();
        await Eventually.TrueAsync(() => _server.Connections == 0);

        async Task SendAsync()
        {
            for (int onLane = 0; onLane < 10; onLane += _hasMoved ? 1 : 0)
            {
                ProduceOutcome[] outcomes = await Task.WhenAll(Enumerable.Range(1, 20).Select(i => Send(transport, i == onLane ? large : Small)));
                outcomes.ShouldAllBe(outcome => outcome.Error == null);
                outcomes.Select(outcome => outcome.BaseOffset).ShouldBeInOrder();
                Interlocked.Add(ref sent, outcomes.Length);
            }
        }
    }

    [Fact]
    public async Task A_stop_acknowledges_each_batch_that_it_has_stored()
    {
        await using GrpcTransport transport = Connect(_server.Address.Port);
        await SendUntilAsync(transport, () => _hasMoved);
        long before = _engine.Status(_topic).LogEndOffset;

        Task<ProduceOutcome[]> sent = Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => Send(transport, Small)));
        await _server.StopAsync(seconds: 60);

        ((await sent).Count(outcome => outcome.Error is null) + before).ShouldBe(_engine.Status(_topic).LogEndOffset);
    }

    [Fact]
    public async Task A_new_stream_follows_a_broken_lane()
    {
        using TcpProxy proxy = new(_server.Address.Port);
        await using GrpcTransport transport = Connect(proxy.Port);
        await SendUntilAsync(transport, () => _hasMoved);

        proxy.SwitchTo(_server.Address.Port);

        await Eventually.TrueAsync(() => _server.Connections == 0);
        await Eventually.TrueAsync(async () => (await Send(transport, Small)).Error is null);
    }

    [Fact]
    public async Task A_lane_that_reaches_another_server_leaves_the_stream_on_its_call()
    {
        await using GrpcTestServer other = await GrpcTestServer.StartAsync(_engine.Broker);
        await using GrpcTransport transport = Connect(_server.Address.Port);
        transport.LaneAddress = new DnsEndPoint("127.0.0.1", other.Address.Port);

        await SendUntilAsync(transport, () => transport.LaneAddress is null);

        _server.Connections.ShouldBe(1);
    }

    [Fact]
    public async Task A_ticket_works_once_and_only_while_its_call_lasts()
    {
        using Call call = Open(), ended = Open(), waiting = Open();
        await ended.RequestStream.CompleteAsync();
        (await ended.ResponseStream.MoveNext(Ct)).ShouldBeFalse();

        using NetworkStream lane = (await TryJoinAsync(call)).ShouldNotBeNull();

        (await TryJoinAsync(call)).ShouldBeNull();
        (await TryJoinAsync(ended)).ShouldBeNull();
        if (OperatingSystem.IsLinux())
        {
            (await TryJoinAsync(waiting, from: "127.0.0.2")).ShouldBeNull();
        }
    }

    [Fact]
    public async Task A_request_on_the_lane_waits_for_all_those_of_the_call()
    {
        using Call call = Open();
        using NetworkStream lane = (await TryJoinAsync(call)).ShouldNotBeNull();
        ArrayBufferWriter<byte> second = new();
        LaneFormat.Write(second, RequestOf("second"));

        await lane.WriteAsync(second.WrittenMemory, Ct);
        await call.RequestStream.WriteAsync(RequestOf("first"), Ct);
        await call.RequestStream.CompleteAsync();

        await lane.ReadExactlyAsync(new byte[LaneFormat.PrefixBytes], Ct);
        (await _engine.ReadAllAsync(_topic)).ShouldBe(["0:first", "1:second"]);
    }

    [Theory]
    [InlineData("FFFFFFFF", StatusCode.ResourceExhausted)]
    [InlineData("00000002FFFF", StatusCode.InvalidArgument)]
    public async Task A_bad_request_ends_the_lane_and_the_call_says_why(string bytes, StatusCode status)
    {
        using Call call = Open();
        using NetworkStream lane = (await TryJoinAsync(call)).ShouldNotBeNull();
        await call.RequestStream.CompleteAsync();
        byte[] end = [1, 1, 1, 1];

        await lane.WriteAsync(Convert.FromHexString(bytes), Ct);
        await lane.ReadExactlyAsync(end, Ct);
        lane.Close();

        end.ShouldBe(LaneFormat.End.ToArray());
        (await Should.ThrowAsync<RpcException>(() => call.ResponseStream.MoveNext(Ct))).StatusCode.ShouldBe(status);
    }

    // The clock stands still, so each stream counts as busy.
    private static GrpcTransport Connect(int port) => new(
        $"http://127.0.0.1:{port}", new StreamHouseClientOptions { ConnectionsPerAddress = 1 }, new ManualTimeProvider(), NullLogger.Instance);

    private Task<ProduceOutcome> Send(GrpcTransport transport, byte[] batch) =>
        transport.ProduceAsync(new ProduceCall(_topic.Name, 0, Acks.All, batch, Eventually.Limit))
            .ContinueWith(NoteThread, Ct, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default).Unwrap();

    private Task<ProduceOutcome> NoteThread(Task<ProduceOutcome> answered)
    {
        if (Thread.CurrentThread.Name == "streamhouse-lane")
        {
            _hasMoved = true;
        }
        return answered;
    }

    private Task SendUntilAsync(GrpcTransport transport, Func<bool> condition) => Eventually.TrueAsync(async () =>
    {
        bool isMet = condition();
        ProduceOutcome[] outcomes = await Task.WhenAll(Enumerable.Range(0, ProduceStream.BusyResponses).Select(_ => Send(transport, Small)));
        outcomes.ShouldAllBe(outcome => outcome.Error == null);

        // The test must not go on in the thread that reads the responses.
        await Task.Yield();
        return isMet;
    });

    private ProduceStreamRequest RequestOf(string value) =>
        new() { Request = new() { Topic = _topic.Name, Batch = ByteString.CopyFrom(EngineRig.Batch([value])) } };

    private Call Open() =>
        new ProducerService.ProducerServiceClient(_server.Channel).ProduceStream(new() { { LaneFormat.Header, "1" } }, cancellationToken: Ct);

    private async Task<NetworkStream?> TryJoinAsync(Call call, string from = "127.0.0.1")
    {
        byte[] ticket = Encoding.ASCII.GetBytes((await call.ResponseHeadersAsync).GetValue(LaneFormat.Header)!);
        byte[] greeting = LaneFormat.Greeting.ToArray();
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await socket.ConnectAsync(IPAddress.Loopback, _server.Address.Port, Ct);
        NetworkStream lane = new(socket, ownsSocket: true);
        await lane.WriteAsync((byte[])[.. greeting, .. ticket], Ct);
        if (await lane.ReadAtLeastAsync(greeting, greeting.Length, throwOnEndOfStream: false, Ct) > 0 && LaneFormat.Greeting.SequenceEqual(greeting))
        {
            return lane;
        }
        lane.Close();
        return null;
    }
}

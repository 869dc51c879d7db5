using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Rpc;

/// <summary>The calls of all gRPC connections share limits of memory.</summary>
public sealed class GrpcMemoryTests
{
    [Theory]
    [InlineData(4, 1 << 20)]
    [InlineData(200, 0)]
    public async Task Incomplete_requests_cost_only_their_own_connection(int calls, int sentBytes)
    {
        using LogLines log = new();
        await using EngineRig engine = await EngineRig.StartAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(engine.Broker, new GrpcOptions { BuffersBytesMax = 1 << 20 }, log);
        ConnectionBuffers buffers = server.Services.GetRequiredService<ConnectionBuffers>();
        Health.HealthClient health = new(server.Channel);
        await health.CheckAsync(new HealthCheckRequest(), cancellationToken: Ct);
        using HttpClient hostile = new() { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
        Uri produce = new(server.Address, "/streamhouse.v1.ProducerService/Produce");

        Task[] incomplete =
        [
            .. Enumerable.Range(0, calls)
                .Select(_ => hostile.PostAsync(produce, new Incomplete(sentBytes) { Headers = { ContentType = new("application/grpc") } }, Ct)),
        ];

        (await Task.WhenAny(incomplete).WaitAsync(Eventually.Limit, Ct)).IsCompletedSuccessfully.ShouldBeFalse();
        log.All.ShouldContain(line => line.Contains("Grpc:BuffersBytesMax"));
        hostile.Dispose();
        await Eventually.TrueAsync(() => server.Connections == 1);
        await health.CheckAsync(new HealthCheckRequest(), cancellationToken: Ct);
        server.Channel.Dispose();
        await Eventually.TrueAsync(() => buffers.Bytes == 0);
    }

    [Fact]
    public async Task Requests_that_are_answered_give_their_memory_back()
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(engine.Broker, new GrpcOptions { BuffersBytesMax = 1 << 20 });
        ProduceRequest request = new() { Topic = "unknown", Batch = ByteString.CopyFrom(new byte[100_000]) };

        for (int i = 0; i < 150; i++)
        {
            (await CodeOfAsync(ProduceAsync(server.Channel, request))).ShouldBe(ErrorCode.UnknownTopic);
        }
    }

    [Fact]
    public async Task Decoded_requests_that_wait_for_the_metadata_are_limited()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        ClusterProcess process = await rig.AddAsync("a", joins: false);
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(process.Broker, new GrpcOptions { RequestsBytesMax = 1 << 20 });
        DecodedRequests decoded = server.Services.GetRequiredService<DecodedRequests>();
        TaskCompletionSource metadata = new(TaskCreationOptions.RunContinuationsAsynchronously);
        process.Metadata.AfterChanges = () => metadata.Task;
        ProduceRequest large = new() { Topic = "unknown", Batch = ByteString.CopyFrom(new byte[2 << 20]) };
        CommitGroupOffsetsRequest empty = new() { Offsets = { Enumerable.Repeat(new StreamHouse.Rpc.V1.GroupOffset(), 1000) } };
        using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> stream =
            new ProducerService.ProducerServiceClient(server.Channel).ProduceStream(cancellationToken: Ct);
        Task waiting = ProduceAsync(server.Channel, large);
        try
        {
            await Eventually.TrueAsync(() => decoded.Bytes > 0);
            await stream.RequestStream.WriteAsync(new ProduceStreamRequest { Request = large }, Ct);
            Task[] refused =
            [
                ProduceAsync(server.Channel, large), stream.ResponseStream.MoveNext(Ct),
                new AdminService.AdminServiceClient(server.Channel).CommitGroupOffsetsAsync(empty, cancellationToken: Ct).ResponseAsync,
            ];

            (await Task.WhenAll(refused.Select(CodeOfAsync))).ShouldAllBe(code => code == ErrorCode.Overloaded);
            await new Health.HealthClient(server.Channel).CheckAsync(new HealthCheckRequest(), cancellationToken: Ct);
        }
        finally
        {
            metadata.SetResult();
        }
        (await CodeOfAsync(waiting)).ShouldBe(ErrorCode.UnknownTopic);
        decoded.Bytes.ShouldBe(0);
    }

    private static Task<ProduceResponse> ProduceAsync(GrpcChannel channel, ProduceRequest request) =>
        new ProducerService.ProducerServiceClient(channel).ProduceAsync(request, cancellationToken: Ct).ResponseAsync;

    private static async Task<ErrorCode?> CodeOfAsync(Task call) =>
        (await Should.ThrowAsync<RpcException>(call.WaitAsync(Eventually.Limit, Ct))).Detail()?.Code;

    /// <summary>Announces a message of 30 MB, sends a part of it, and then waits.</summary>
    private sealed class Incomplete(int sentBytes) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            byte[] start = new byte[5 + sentBytes];
            BinaryPrimitives.WriteInt32BigEndian(start.AsSpan(1), 30_000_000);
            await stream.WriteAsync(start, cancellationToken);
            await stream.FlushAsync(cancellationToken);
            await RealTime.HangAsync(cancellationToken);
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, Ct);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}

using System.IO.Pipelines;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.FrontEnds.Grpc.Health;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Listening;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using Status = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace StreamHouse.Tests.Rpc;

/// <summary>What all gRPC services of the server have in common: health, reflection, errors, limits and the end of streams.</summary>
public sealed class GrpcApiTests : IAsyncLifetime
{
    private EngineRig _engine = null!;

    private IBroker Broker => _engine.Faults.Broker;

    public async ValueTask InitializeAsync() => _engine = await EngineRig.StartAsync();

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Health_is_told_for_every_service_and_watchers_hear_of_the_stop()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker);
        Health.HealthClient health = new(server.Channel);
        using AsyncServerStreamingCall<HealthCheckResponse> watch =
            health.Watch(new HealthCheckRequest { Service = "streamhouse.v1.ProducerService" }, cancellationToken: Ct);

        string[] services =
        [
            "", AdminService.Descriptor.FullName, ClusterService.Descriptor.FullName, ConsumerService.Descriptor.FullName,
            ReplicaService.Descriptor.FullName, RecoveryService.Descriptor.FullName, MirrorService.Descriptor.FullName,
            GroupService.Descriptor.FullName, SecurityService.Descriptor.FullName, ElasticityService.Descriptor.FullName,
            QueueService.Descriptor.FullName,
        ];
        foreach (string service in services)
        {
            (await health.CheckAsync(new HealthCheckRequest { Service = service }, cancellationToken: Ct)).Status.ShouldBe(Status.Serving);
        }
        RpcException unknown = await Should.ThrowAsync<RpcException>(
            health.CheckAsync(new HealthCheckRequest { Service = "nobody" }, cancellationToken: Ct).ResponseAsync);
        unknown.StatusCode.ShouldBe(StatusCode.NotFound);
        (await watch.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        watch.ResponseStream.Current.Status.ShouldBe(Status.Serving);
        server.Services.GetRequiredService<HealthService>().NoteStopping();
        (await watch.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        watch.ResponseStream.Current.Status.ShouldBe(Status.NotServing);
        Task<bool> next = watch.ResponseStream.MoveNext(Ct);

        await server.StopAsync(seconds: (int)Eventually.Limit.TotalSeconds);

        // A watch that delays the stop is cut off, and does not get this message.
        RpcException end = await Should.ThrowAsync<RpcException>(next);
        (end.StatusCode, end.Status.Detail).ShouldBe((StatusCode.Unavailable, "The server is shutting down."));
    }

    [Fact]
    public async Task Reflection_lists_and_describes_all_services()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker);
        using AsyncDuplexStreamingCall<ServerReflectionRequest, ServerReflectionResponse> call =
            new ServerReflection.ServerReflectionClient(server.Channel).ServerReflectionInfo(cancellationToken: Ct);

        await call.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" }, Ct);
        (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        string[] names = [.. call.ResponseStream.Current.ListServicesResponse.Service.Select(s => s.Name)];
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = "streamhouse.v1.ProducerService" }, Ct);
        (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        ByteString file = call.ResponseStream.Current.FileDescriptorResponse.FileDescriptorProto[0];

        names.ShouldBe(
            [
                "grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection",
                "streamhouse.v1.AdminService", "streamhouse.v1.AuditService", "streamhouse.v1.ClusterService", "streamhouse.v1.InspectionService",
                "streamhouse.v1.ConsumerService", "streamhouse.v1.GroupService", "streamhouse.v1.InsightService", "streamhouse.v1.ProducerService",
                "streamhouse.v1.RecordService", "streamhouse.v1.RecoveryService", "streamhouse.v1.MirrorService", "streamhouse.v1.ElasticityService",
                "streamhouse.v1.ReplicaService", "streamhouse.v1.SecurityService", "streamhouse.v1.TransactionService", "streamhouse.v1.QueueService",
            ], ignoreOrder: true);
        FileDescriptorProto.Parser.ParseFrom(file).Service.Single().Method.Select(m => m.Name).ShouldBe(["Produce", "ProduceStream", "InitProducer"]);
    }

    [Fact]
    public async Task Errors_of_the_broker_arrive_with_status_message_and_detail()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker);

        RpcException failure = await Should.ThrowAsync<RpcException>(
            new AdminService.AdminServiceClient(server.Channel)
                .GetTopicAsync(new GetTopicRequest { Topic = "Größe – 100 %" }, cancellationToken: Ct).ResponseAsync);

        (failure.StatusCode, failure.Status.Detail).ShouldBe((StatusCode.NotFound, "There is no topic 'Größe – 100 %'."));
        failure.Detail()!.Code.ShouldBe(ErrorCode.UnknownTopic);
    }

    [Fact]
    public async Task Unexpected_errors_are_logged_once_and_their_text_stays_here()
    {
        using LogLines log = new() { LevelMin = LogLevel.Error };
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker, logs: log);
        _engine.Faults.Admin = Proxy.Of<IClusterAdmin>((_, _) => throw new NotSupportedException());

        RpcException failure = await Should.ThrowAsync<RpcException>(
            new ClusterService.ClusterServiceClient(server.Channel).DescribeAsync(new DescribeClusterRequest(), cancellationToken: Ct).ResponseAsync);

        (failure.StatusCode, failure.Status.Detail).ShouldBe(
            (StatusCode.Internal, "The server failed to handle the call. Its log contains the cause."));
        log.All.ShouldHaveSingleItem().ShouldContain("/streamhouse.v1.ClusterService/Describe");
    }

    [Fact]
    public async Task Replies_that_are_ready_together_are_sent_together()
    {
        await _engine.CreateTopicAsync();
        int flushes = 0;
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker, configure: app => app.Use((context, next) =>
        {
            IHttpResponseBodyFeature body = context.Features.Get<IHttpResponseBodyFeature>()!;
            context.Features.Set<IHttpResponseBodyFeature>(new CountingBody(body, () => Interlocked.Increment(ref flushes)));
            return next(context);
        }));
        using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call = ProduceStream(server);
        TaskCompletionSource<AppendResult> synced = new();
        int appends = 0;
        _engine.Faults.OnAppend = _ =>
        {
            Interlocked.Increment(ref appends);
            return synced.Task;
        };
        const int Requests = 100;

        for (int i = 0; i < Requests; i++)
        {
            await call.RequestStream.WriteAsync(RequestOf((ulong)i, Batch()), Ct);
        }
        await call.RequestStream.CompleteAsync();
        await Eventually.TrueAsync(() => Volatile.Read(ref appends) >= Requests);
        int before = flushes;
        synced.SetResult(new AppendResult(BrokerErrorCode.None, null, 0, 1, -1, 0, 0, AckDurability.Local));

        for (int i = 0; i < Requests; i++)
        {
            (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
            call.ResponseStream.Current.Correlation.ShouldBe((ulong)i);
        }
        (flushes - before).ShouldBeLessThan(10);
    }

    [Fact]
    public async Task Buffers_are_released_once_whatever_becomes_of_a_request()
    {
        await _engine.CreateTopicAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker, new GrpcOptions { RequestMessageBytesMax = 100_000 });
        // The engine gets copies, because it would keep the buffers of the batches that it accepts.
        _engine.Faults.OnAppend = request => _engine.Broker.AppendBatch(request.Partition, request.Batch.Span.ToArray(), request.Acks);
        byte[] damaged = Batch();
        damaged[^1] ^= 1;

        // Appended, refused, malformed and too large.
        foreach (byte[] bad in new byte[][] { [0xFF, 0xFF, 0xFF], [.. RequestOf(9, new byte[150_000]).ToByteArray()] })
        {
            Method<byte[], ProduceStreamResponse> method = ProducerService.ProduceStream.WithRequests(Marshallers.Create(static b => b, static b => b));
            using AsyncDuplexStreamingCall<byte[], ProduceStreamResponse> call =
                server.Channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, new CallOptions(cancellationToken: Ct));
            await call.RequestStream.WriteAsync(RequestOf(1, Batch()).ToByteArray(), Ct);
            await call.RequestStream.WriteAsync(RequestOf(2, damaged).ToByteArray(), Ct);
            _ = call.RequestStream.WriteAsync(bad, Ct); // Fails if the server refuses the request before it has arrived.
            (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
            call.ResponseStream.Current.Response.ShouldNotBeNull();
            (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
            call.ResponseStream.Current.Error.Code.ShouldBe(ErrorCode.CorruptBatch);
            (await Should.ThrowAsync<RpcException>(call.ResponseStream.MoveNext(Ct))).StatusCode
                .ShouldBeOneOf(StatusCode.InvalidArgument, StatusCode.ResourceExhausted);
        }
        // Cancelled while the client still sends.
        for (int i = 0; i < 20; i++)
        {
            using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call = ProduceStream(server);
            for (int sent = 0; sent < i % 5; sent++)
            {
                await call.RequestStream.WriteAsync(RequestOf(1, Batch()), Ct);
            }
            if (i % 5 > 2)
            {
                await call.ResponseStream.MoveNext(Ct);
            }
            _ = call.RequestStream.WriteAsync(RequestOf(1, Batch()), Ct);
        }

        await server.StopAsync(); // Otherwise a late request could rent a buffer after the wait.
        await Eventually.TrueAsync(() => Broker.Buffers.Bytes == 0);
    }

    [Fact]
    public async Task Buffer_is_released_if_the_stream_is_reset_while_its_request_is_decoded()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker, configure: app => app.Use((context, next) =>
        {
            context.Features.Set<IRequestBodyPipeFeature>(new ResetBody(context.Request.BodyReader));
            return next(context);
        }));
        using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call = ProduceStream(server);

        _ = call.RequestStream.WriteAsync(RequestOf(1, Batch()), Ct);

        await Should.ThrowAsync<RpcException>(call.ResponseStream.MoveNext(Ct));
        Broker.Buffers.Bytes.ShouldBe(0);
    }

    [Fact]
    public async Task Request_may_be_larger_than_a_web_page_may_upload()
    {
        await _engine.CreateTopicAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker);
        ProduceRequest request = new() { Topic = "t", Batch = ByteString.CopyFrom(new byte[32_000_000]) };

        RpcException refused = await Should.ThrowAsync<RpcException>(
            new ProducerService.ProducerServiceClient(server.Channel).ProduceAsync(request, cancellationToken: Ct).ResponseAsync);

        refused.Detail().ShouldNotBeNull(refused.Message).Code.ShouldBe(ErrorCode.BatchTooLarge);
        refused.Message.ShouldContain("max.message.bytes");
    }

    [Full]
    [Fact]
    public async Task Request_that_would_decode_to_millions_of_objects_is_refused()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker);
        ProduceRequest request = new() { Topic = "t", Records = new RecordList() };
        request.Records.Records.Add(new StreamHouse.Rpc.V1.Record());
        request.Records.Records[0].Headers.AddRange(Enumerable.Repeat(new Header(), 1_000_000));
        CommitGroupOffsetsRequest commit = new();
        commit.Offsets.AddRange(Enumerable.Repeat(new StreamHouse.Rpc.V1.GroupOffset(), 2_200_000));
        using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> stream = ProduceStream(server);

        _ = stream.RequestStream.WriteAsync(new ProduceStreamRequest { Request = request }, Ct);
        Task[] calls =
        [
            stream.ResponseStream.MoveNext(Ct),
            new ProducerService.ProducerServiceClient(server.Channel).ProduceAsync(request, cancellationToken: Ct).ResponseAsync,
            new AdminService.AdminServiceClient(server.Channel)
                .CommitGroupOffsetsAsync(commit, new() { { "grpc-internal-encoding-request", "gzip" } }, cancellationToken: Ct).ResponseAsync,
        ];

        foreach (Task call in calls)
        {
            (await Should.ThrowAsync<RpcException>(call)).StatusCode.ShouldBe(StatusCode.ResourceExhausted);
        }
        Broker.Buffers.Bytes.ShouldBe(0);
    }

    [Fact]
    public async Task Compressed_request_cannot_exceed_the_limit()
    {
        await _engine.CreateTopicAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(Broker, new GrpcOptions { RequestMessageBytesMax = 64 * 1024 });
        ProduceRequest request = new() { Topic = "t", Batch = ByteString.CopyFrom(new byte[1_000_000]) };

        RpcException refused = await Should.ThrowAsync<RpcException>(new ProducerService.ProducerServiceClient(server.Channel)
            .ProduceAsync(request, new() { { "grpc-internal-encoding-request", "gzip" } }, cancellationToken: Ct).ResponseAsync);

        refused.StatusCode.ShouldBe(StatusCode.ResourceExhausted, refused.Message);
    }

    [Fact]
    public async Task IO_error_of_a_handler_is_not_taken_for_a_client_that_has_left()
    {
        using LogLines log = new() { LevelMin = LogLevel.Error };
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            Broker, logs: log, register: static services => services.AddSingleton(new ServerIdentity("/folder/that/is/gone")));

        RpcException failure = await Should.ThrowAsync<RpcException>(
            new AdminService.AdminServiceClient(server.Channel).GetStatusAsync(new GetStatusRequest(), cancellationToken: Ct).ResponseAsync);

        failure.StatusCode.ShouldBe(StatusCode.Internal);
        log.All.ShouldHaveSingleItem().ShouldContain("/streamhouse.v1.AdminService/GetStatus");
    }

    private static AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> ProduceStream(GrpcTestServer server) =>
        new ProducerService.ProducerServiceClient(server.Channel).ProduceStream(cancellationToken: Ct);

    private static ProduceStreamRequest RequestOf(ulong correlation, byte[] batch) =>
        new() { Correlation = correlation, Request = new ProduceRequest { Topic = "t", Batch = ByteString.CopyFrom(batch) } };

    private static byte[] Batch() => TestBatch.Of([new("value"u8.ToArray(), TimestampMs: 1_700_000_000_000)]);

    /// <summary>Fails when a whole message is consumed, as Kestrel's reader does after a reset.</summary>
    private sealed class ResetBody(PipeReader inner) : PipeReader, IRequestBodyPipeFeature
    {
        public PipeReader Reader => this;

        public override void AdvanceTo(SequencePosition consumed)
        {
            inner.AdvanceTo(consumed);
            throw new IOException("The client has reset the stream.");
        }

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => inner.ReadAsync(cancellationToken);

        public override bool TryRead(out ReadResult result) => inner.TryRead(out result);
    }

    private sealed class CountingBody(IHttpResponseBodyFeature inner, Action onFlush) : IHttpResponseBodyFeature
    {
        public Stream Stream => inner.Stream;

        public PipeWriter Writer { get; } = new CountingWriter(inner.Writer, onFlush);

        public void DisableBuffering() => inner.DisableBuffering();

        public Task StartAsync(CancellationToken cancellationToken = default) => inner.StartAsync(cancellationToken);

        public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public Task CompleteAsync() => inner.CompleteAsync();
    }

    private sealed class CountingWriter(PipeWriter inner, Action onFlush) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            onFlush();
            return inner.FlushAsync(cancellationToken);
        }
    }
}

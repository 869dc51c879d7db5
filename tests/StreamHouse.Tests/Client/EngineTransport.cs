using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Reflection;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Tests.Security;
using Api = StreamHouse.FrontEnds.Grpc;
using Message = StreamHouse.FrontEnds.Grpc.Consuming.WithBatches<StreamHouse.Rpc.V1.SubscribeResponse>;

namespace StreamHouse.Tests.Client;

/// <summary>Calls the server's gRPC handlers without a network, so the client and the engine can share one thread and one clock.</summary>
internal sealed class EngineTransport : IClientTransport
{
    private static readonly FrontEndMetrics Metrics = new(new Meter("test"));
    private static readonly Caller Anonymous = new(TestAccess.Open(), Login.Anonymous, new Origin(FrontEnd.Grpc, IPAddress.Loopback));

    private readonly ConcurrentDictionary<Type, Delegate> _handlers = new();
    private readonly ErrorInterceptor _errors;
    private readonly object[] _services;

    public EngineTransport(IBroker broker, TimeProvider clock)
    {
        ApplicationLifetime lifetime = new(NullLogger<ApplicationLifetime>.Instance);
        ResponseMemory memory = new(new FetchMemory(1 << 30, clock), clock);
        _errors = new(broker, NullLoggerFactory.Instance);
        _services =
        [
            new Api.Admin.AdminService(broker, new(dataFolder: null), clock),
            new Api.Groups.GroupService(broker, lifetime, clock),
            new Api.Producing.ProducerService(broker, Metrics, clock, new(), new(new()), lifetime, new(), new()),

            // Each message has one batch, so that a test's few records span several messages.
            new Api.Consuming.ConsumerService(broker, Metrics, clock, new() { BytesDefault = 1, BytesMax = 1 }, memory, lifetime),
        ];
    }

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        try
        {
            // A held heartbeat would end on a thread of the pool. So this server holds none, like an API server.
            request = request.Clone();
            (request as GroupHeartbeatRequest)?.WaitMs = 0;
            TResponse response = await _errors.UnaryServerHandler(request, new Call(ct), Find<UnaryServerMethod<TRequest, TResponse>>());
            (response as JoinGroupResponse)?.HoldsHeartbeats = false;
            return response;
        }
        catch (RpcException e)
        {
            ct.ThrowIfCancellationRequested();
            throw ErrorMapping.ToException(e);
        }
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call) => ProduceAsync(new ProduceRequest
    {
        Topic = call.Topic, Partition = call.Partition, Acks = call.Acks, TransactionalId = call.TransactionalId ?? "",
        Batch = ByteString.CopyFrom(call.Batch.Span),
    });

    public IDeliveryStream Subscribe(SubscribeRequest request) => new Subscription(this, request.Clone());

    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => default;

    private async Task<ProduceOutcome> ProduceAsync(ProduceRequest request)
    {
        try
        {
            ProduceResponse stored = await CallAsync(ProducerService.Produce, request, Timeout.InfiniteTimeSpan, CancellationToken.None);
            return new(null, stored.BaseOffset, stored.TimestampMs, stored.Durability) { SplitPartitions = stored.SplitPartitions };
        }
        catch (StreamHouseException e)
        {
            return new(e);
        }
    }

    // No two handlers have the same signature.
    private T Find<T>()
        where T : Delegate => (T)_handlers.GetOrAdd(typeof(T), type => _services
        .SelectMany(service => service.GetType().GetTypeInfo().DeclaredMethods.Select(m => Delegate.CreateDelegate(type, service, m, false)))
        .OfType<T>()
        .Single());

    private sealed class Subscription(EngineTransport engine, SubscribeRequest request) : IDeliveryStream, IServerStreamWriter<Message>
    {
        private readonly Channel<Delivery> _sent = Channel.CreateUnbounded<Delivery>();
        private readonly CancellationTokenSource _end = new();
        private Call? _call;

        public bool IsAccepted => _call?.HasSentHeaders == true;

        public WriteOptions? WriteOptions { get; set; }

        public async ValueTask<Delivery?> ReadAsync(CancellationToken ct)
        {
            if (_call is null)
            {
                _ = ServeAsync(_call = new(_end.Token));
            }
            return await _sent.Reader.WaitToReadAsync(ct) ? await _sent.Reader.ReadAsync(ct) : null;
        }

        public async Task WriteAsync(Message message) => await _sent.Writer.WriteAsync(new Delivery(null)
        {
            Partition = message.Message.Partition,
            TopicId = message.Message.TopicId,
            IsHeartbeat = message.Message.Heartbeat,
            HighWatermark = message.Message.HighWatermark,
            NextOffset = message.Message.NextOffset,
            History = message.Message.History,
            OtherHistories = message.Message.OtherHistories is { Count: > 0 } histories ? histories : null,
            IsReplaced = message.Message.Replaced,
            SplitPartitions = message.Message.SplitPartitions,
            Ancestors = message.Message.Ancestors is { Count: > 0 } ancestors ? ancestors : null,
            Error = message.Message.Error is { } error ? ErrorMapping.ToException(error) : null,
            Batches = message.Batches.Slices.SelectMany(slice => slice.Span.ToArray()).Concat(message.Batches.Filler).ToArray(),
        });

        public ValueTask DisposeAsync()
        {
            _end.Cancel();
            return default;
        }

        private async Task ServeAsync(Call call)
        {
            try
            {
                await engine._errors.ServerStreamingServerHandler(
                    request, this, call, engine.Find<ServerStreamingServerMethod<SubscribeRequest, Message>>());
                _sent.Writer.Complete();
            }
            catch (RpcException e)
            {
                _sent.Writer.Complete(ErrorMapping.ToException(e));
            }
        }
    }

    private sealed class Call : ServerCallContext
    {
        public Call(CancellationToken ct)
        {
            DefaultHttpContext http = new();
            http.Features.Set(Anonymous);
            UserState["__HttpContext"] = http;
            CancellationTokenCore = ct;
        }

        public bool HasSentHeaders { get; private set; }

        protected override CancellationToken CancellationTokenCore { get; }

        protected override string MethodCore => "";

        protected override string HostCore => "";

        protected override string PeerCore => "";

        protected override DateTime DeadlineCore => DateTime.MaxValue;

        protected override Grpc.Core.Metadata RequestHeadersCore => [];

        protected override Grpc.Core.Metadata ResponseTrailersCore => [];

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override AuthContext AuthContextCore => throw new NotSupportedException();

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Grpc.Core.Metadata responseHeaders) => Task.FromResult(HasSentHeaders = true);
    }
}

using System.Collections.Concurrent;
using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using StreamHouse.Contracts.Threading;
using StreamHouse.Hosting.Calling;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Logs;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The peer port of a node: Raft's streams, and the calls between nodes. It reads no request body before it has seen the secret.</summary>
internal sealed partial class NodePort : IAsyncDisposable
{
    public const string CallsPath = "/streamhouse.cluster.v1";

    /// <summary>The gRPC service of the second Raft host, which runs the quorum partitions.</summary>
    public const string ReplicasService = "streamhouse.replicas.v1.Peer";

    public const int ConnectionsMax = 1024;

    public const int MessageBytesMax = int.MaxValue - 1024;

    /// <summary>Large requests together take this much memory, unless one is alone. Small ones are never refused, so that commits go on.</summary>
    private const long RequestsBytesMax = 192 << 20;

    private const int SmallRequestBytes = 64 << 10;

    /// <summary>A connection must show the secret in this time, so that strangers cannot keep the places.</summary>
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(10);

    private static readonly int FrameBytesMax = PeerProtocol.FrameBytesMax(Recorder.EntryBytesMax);

    /// <summary>The Raft hosts of the port. A plain stream names one by its position.</summary>
    private static readonly string[] RaftServices = [PeerProtocol.Service, ReplicasService];

    private readonly ClusterSecret _secret;
    private readonly ILogger _log;
    private readonly LogThrottle _strangers = new(TimeProvider.System);
    private readonly WebListener _listener;
    private readonly IncomingCalls _calls;
    private readonly ConcurrentDictionary<string, ITransportEvents> _hosts = [];
    private long _requestBytes;

    public NodePort(WebEndpoint endpoint, ClusterSecret secret, ILoggerFactory logs)
    {
        (_secret, _log, _calls) = (secret, logs.CreateLogger("StreamHouse.Server"), new(Answer, new()));
        if (endpoint.Tls is null)
        {
            PlainStreams streams = new(host => _hosts.GetValueOrDefault(RaftServices.ElementAtOrDefault(host) ?? ""), secret.Value, FrameBytesMax)
            {
                TakeCalls = _calls.TryTake,
            };
            endpoint = endpoint with { Connections = new PlainPort(streams, LogStranger) };
        }
        _listener = new(endpoint, logs, Register, Map);
    }

    /// <summary>Answers the calls. Null while no node runs.</summary>
    public INodeService? Service { get; set; }

    /// <summary>Answers the calls that streams bring for the engine. Null while none runs.</summary>
    public CallHandler? Engine { get; set; }

    /// <inheritdoc cref="WebListener.StartAsync"/>
    public Task<IPEndPoint> StartAsync(CancellationToken ct) => _listener.StartAsync(ct);

    /// <summary>Creates the ports of a Raft host whose streams arrive here.</summary>
    public IHostPorts CreateRaftPorts(PeerAccess access) => new RaftPorts(
        this, access with { PlainHost = access.Encrypt is null ? (byte)Array.IndexOf(RaftServices, access.Service) : null }, access.Service);

    public async ValueTask DisposeAsync()
    {
        _calls.Dispose();
        _listener.DropConnections(forGood: true);
        await _listener.StopAsync(new CancellationToken(canceled: true));
        await _listener.DisposeAsync();
    }

    [LoggerMessage(
        LogLevel.Warning, "The peer port has refused {address}, which lacks this cluster's secret (Peers:SecretPath). This appears at most once a minute")]
    private static partial void Refused(ILogger logger, IPAddress? address);

    private static async Task AwaitProofAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using Timer deadline = new(static c => ((ConnectionContext)c!).Abort(), connection, ProofTimeout, Timeout.InfiniteTimeSpan);
        connection.Features.Set(deadline);
        await next(connection);
    }

    private void Register(IServiceCollection services)
    {
        services.Configure<KestrelServerOptions>(kestrel =>
        {
            kestrel.ConfigureEndpointDefaults(listener =>
            {
                listener.Protocols = HttpProtocols.Http2;
                listener.Use(next => connection => AwaitProofAsync(connection, next));
            });
            (kestrel.Limits.MaxRequestBodySize, kestrel.Limits.MinRequestBodyDataRate) = (null, null);
            kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
            (kestrel.Limits.Http2.InitialConnectionWindowSize, kestrel.Limits.Http2.InitialStreamWindowSize) = (4 << 20, 2 << 20);
            (kestrel.Limits.Http2.KeepAlivePingDelay, kestrel.Limits.Http2.KeepAlivePingTimeout) = (TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20));
            kestrel.Limits.Http2.MaxFrameSize = 256 << 10;
        });
        foreach (string name in RaftServices)
        {
            PeerService raft = new(() => _hosts.GetValueOrDefault(name), name);
            services.AddSingleton(raft).AddSingleton<IServiceMethodProvider<PeerService>>(raft);
        }
        services.AddGrpc(grpc => (grpc.MaxReceiveMessageSize, grpc.CompressionProviders) = (FrameBytesMax, []));
    }

    private void Map(WebApplication app)
    {
        app.Use(next => context => !IsProven(context) ? RefuseAsync(context)
            : context.Request.Path.StartsWithSegments(CallsPath, StringComparison.Ordinal, out PathString call) ? AnswerAsync(context, call.Value!.TrimStart('/'))
            : next(context));
        app.UseRouting();
        app.MapGrpcService<PeerService>();
    }

    private bool IsProven(HttpContext context)
    {
        bool isProven = _secret.IsIn(context.Request);
        if (isProven)
        {
            context.Features.Get<Timer>()?.Dispose();
        }
        return isProven;
    }

    private void LogStranger(IPAddress? address)
    {
        if (_strangers.TryEnter())
        {
            Refused(_log, address);
        }
    }

    private Task RefuseAsync(HttpContext context)
    {
        LogStranger(context.Connection.RemoteIpAddress);
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return Task.CompletedTask;
    }

    private Task<PooledBytes>? Answer(CallKind kind, ReadOnlyMemory<byte> request, CancellationToken ct) =>
        kind == CallKind.Write ? Service?.AnswerAsync(CallNames.Write, request, ct) : Engine?.Invoke(kind, request, ct);

    private async Task AnswerAsync(HttpContext context, string call)
    {
        if (context.Request.ContentLength is not (> 0 and <= MessageBytesMax and long length))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }
        long counted = length > SmallRequestBytes ? length : 0;
        try
        {
            bool hasRoom = Interlocked.Add(ref _requestBytes, counted) is var total && (total <= RequestsBytesMax || total == counted || counted == 0);
            if (!hasRoom || Service is not { } service)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                return;
            }
            using PooledBytes request = new((int)length);
            await context.Request.Body.ReadExactlyAsync(request.Memory, context.RequestAborted);
            using PooledBytes reply = await service.AnswerAsync(call, request.Memory, context.RequestAborted);
            context.Response.ContentLength = reply.Length;
            await context.Response.Body.WriteAsync(reply.Memory, context.RequestAborted);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The caller is gone.
            context.Abort();
        }
        finally
        {
            Interlocked.Add(ref _requestBytes, -counted);
        }
    }

    private sealed class RaftPorts(NodePort port, PeerAccess access, string service) : SystemPorts(access), IAsyncDisposable
    {
        // The thread that applies a batch also sends its acknowledgement.
        public override IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step) =>
            base.CreateLoop(kind, kind == HostLoopKind.Groups && service == ReplicasService ? () => SyncingThread.Run(step) : step);

        public override Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct)
        {
            port._hosts[service] = events;
            return Task.FromResult<IAsyncDisposable>(this);
        }

        public ValueTask DisposeAsync()
        {
            port._hosts.TryRemove(service, out _);
            return ValueTask.CompletedTask;
        }
    }
}

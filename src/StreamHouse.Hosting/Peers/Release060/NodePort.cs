using System.Collections.Concurrent;
using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication.Ports;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>The web server for the calls and Raft's streams of 0.6.0. It starts for its first connection, and reads no body without the proof.</summary>
/// <remarks>Such a node first tries bare TCP. This server takes that for a bad request, and the node then uses gRPC and HTTP.</remarks>
internal sealed class NodePort(OlderServers older, PortSplitter port, ILoggerFactory logs) : IAsyncDisposable
{
    public const string CallsPath = "/streamhouse.cluster.v1";

    /// <summary>The gRPC service of the second Raft host, which runs the quorum partitions.</summary>
    public const string ReplicasService = "streamhouse.replicas.v1.Peer";

    private const int ConnectionsMax = 1024;

    /// <summary>A connection must show the proof in this time, so that strangers cannot keep the places.</summary>
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly StreamConnections _connections = new();
    private readonly ConcurrentDictionary<LinkService, ITransportEvents> _hosts = [];
    private Task<WebListener>? _listener;
    private bool _isDisposed;

    public static string NameOf(LinkService host) => host == LinkService.Replicas ? ReplicasService : PeerProtocol.Service;

    /// <inheritdoc cref="OlderServers.Serve"/>
    public Action Serve(LinkService host, ITransportEvents events)
    {
        _hosts[host] = events;
        return () => _hosts.TryRemove(host, out _);
    }

    /// <summary>Serves a connection until it ends, or until the last of those servers has gone. Null refuses it.</summary>
    public Task? TryServe(Stream stream, LinkSocket socket)
    {
        lock (_lock)
        {
            return _isDisposed || !older.Exist ? null : ServeAsync(_listener ??= Task.Run(StartAsync), stream, socket);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }
        if (_listener is not null)
        {
            await using WebListener listener = await _listener;
            listener.DropConnections(forGood: true);
            await listener.StopAsync(new CancellationToken(canceled: true));
        }
    }

    private static async Task AwaitProofAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using Timer deadline = new(static c => ((ConnectionContext)c!).Abort(), connection, ProofTimeout, Timeout.InfiniteTimeSpan);
        connection.Features.Set(deadline);
        await next(connection);
    }

    private static Task RefuseAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return Task.CompletedTask;
    }

    private async Task ServeAsync(Task<WebListener> starting, Stream stream, LinkSocket socket)
    {
        await starting;
        await using Timer check = new(_ => (older.Exist ? null : socket)?.Break(), null, CheckInterval, CheckInterval);
        await _connections.ServeAsync(stream, socket.Break, socket.Local, socket.Remote);
    }

    private async Task<WebListener> StartAsync()
    {
        WebEndpoint endpoint = new(PeerOptions.PortName, PeerOptions.PortFlag, new(IPAddress.Loopback, 0), ConnectionsMax) { Connections = _connections };
        WebListener listener = new(endpoint, logs, Register, Map);
        await listener.StartAsync(CancellationToken.None);
        return listener;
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
        foreach (LinkService host in (LinkService[])[LinkService.Raft, LinkService.Replicas])
        {
            RaftService raft = new(() => _hosts.GetValueOrDefault(host), NameOf(host));
            services.AddSingleton(raft).AddSingleton<IServiceMethodProvider<RaftService>>(raft);
        }
        services.AddGrpc(grpc => (grpc.MaxReceiveMessageSize, grpc.CompressionProviders) = (Peering.FrameBytesMax, []));
    }

    private void Map(WebApplication app)
    {
        app.Use(next => context => !IsProven(context) ? RefuseAsync(context)
            : context.Request.Path.StartsWithSegments(CallsPath, StringComparison.Ordinal, out PathString call) ? AnswerAsync(context, call.Value!.TrimStart('/'))
            : next(context));
        app.UseRouting();
        app.MapGrpcService<RaftService>();
    }

    private bool IsProven(HttpContext context)
    {
        bool isProven = ClusterSecret.IsIn(context.Request, older.Proof);
        if (isProven)
        {
            context.Features.Get<Timer>()?.Dispose();
        }
        return isProven;
    }

    private async Task AnswerAsync(HttpContext context, string call)
    {
        if (context.Request.ContentLength is not (> 0 and <= CallFrame.ContentBytesMax and long length))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        if (!port.Calls.TryReserve((int)length))
        {
            return;
        }
        try
        {
            using RentedBytes request = new((int)length);
            await context.Request.Body.ReadExactlyAsync(request.Memory, context.RequestAborted);
            if (port.Answer(call, request.Memory, context.RequestAborted) is { } answering)
            {
                using RentedBytes reply = await answering;
                (context.Response.StatusCode, context.Response.ContentLength) = (StatusCodes.Status200OK, reply.Length);
                await context.Response.Body.WriteAsync(reply.Memory, context.RequestAborted);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The caller is gone.
            context.Abort();
        }
        finally
        {
            port.Calls.Release((int)length);
        }
    }
}

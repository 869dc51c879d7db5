using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.Tls;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Client.Transport;

/// <summary>
/// gRPC to one server over a few shared connections. The batches of a topic share one stream, whose responses come in request order. Separate
/// streams keep topics of different durability from blocking each other.
/// </summary>
internal sealed class GrpcTransport : IClientTransport
{
    /// <summary>Bytes that a server may send on a stream before the client reads them.</summary>
    private const int StreamWindowBytes = 4 * 1024 * 1024;

    private readonly GrpcChannel[] _channels;
    private readonly CallInvoker[] _servers;
    private readonly ConcurrentDictionary<string, ProduceStream> _produceStreams = new(StringComparer.Ordinal);
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private int _next;

    public GrpcTransport(string address, StreamHouseClientOptions options, TimeProvider clock, ILogger log, TlsConnector? tls = null)
    {
        _clock = clock;
        _log = log;
        _channels = [.. Enumerable.Range(0, options.ConnectionsPerAddress).Select(_ => Connect(address, options, clock, tls))];
        _servers = Array.ConvertAll(_channels, channel => channel.CreateCallInvoker());
        Uri server = new(address);
        LaneAddress = tls is not null || options.ConnectCallback is null ? new DnsEndPoint(server.IdnHost, server.Port) : null;
        if (server.Scheme == Uri.UriSchemeHttps || tls is not null)
        {
            LaneTls = () => tls?.CreateOptions(server.IdnHost) ?? CopyFor(server.IdnHost, options.Tls ?? new());
        }
    }

    /// <summary>Where a <see cref="ProduceLane"/> connects. Null with the application's own connections, and after a lane was refused.</summary>
    public DnsEndPoint? LaneAddress { get; set; }

    /// <summary>Creates the options of a lane's handshake. Null for clear text.</summary>
    public Func<SslClientAuthenticationOptions>? LaneTls { get; set; }

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        CallOptions options = new(deadline: _clock.GetUtcNow().UtcDateTime + timeout, cancellationToken: ct);
        try
        {
            return await _servers[0].AsyncUnaryCall(method, null, options, request).ResponseAsync.OffContext();
        }
        catch (Exception e) when (ErrorMapping.IsOfCall(e))
        {
            ct.ThrowIfCancellationRequested();
            throw ErrorMapping.ToException(e);
        }
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call)
    {
        while (true)
        {
            if (_produceStreams.TryGetValue(call.Topic, out ProduceStream? stream) && stream.TrySend(call) is { } answer)
            {
                return answer;
            }
            ProduceStream opened = new(this, call.Topic, _clock, _log);
            if (stream is null ? _produceStreams.TryAdd(call.Topic, opened) : _produceStreams.TryUpdate(call.Topic, opened, stream))
            {
                // Send before the start, because the stream of a closed client ends at once.
                Task<ProduceOutcome>? first = opened.TrySend(call);
                opened.Start();
                if (first is not null)
                {
                    return first;
                }
            }
        }
    }

    public IDeliveryStream Subscribe(SubscribeRequest request) => new GrpcDeliveryStream(NextServer(), request);

    public async IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync([EnumeratorCancellation] CancellationToken ct)
    {
        AsyncServerStreamingCall<WatchClusterResponse>? call = null;
        try
        {
            while (await ReadAsync().OffContext() is { } message)
            {
                yield return message;
            }
        }
        finally
        {
            call?.Dispose();
        }

        async Task<WatchClusterResponse?> ReadAsync()
        {
            try
            {
                call ??= _servers[0].AsyncServerStreamingCall(ClusterService.Watch, null, default, new WatchClusterRequest());
                return await call.ResponseStream.MoveNext(ct).OffContext() ? call.ResponseStream.Current : null;
            }
            catch (Exception e) when (ErrorMapping.IsOfCall(e))
            {
                ct.ThrowIfCancellationRequested();
                throw ErrorMapping.ToException(e);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ProduceStream stream in _produceStreams.Values)
        {
            await stream.DisposeAsync().OffContext();
        }
        foreach (GrpcChannel channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>Returns the connections in turn.</summary>
    public CallInvoker NextServer() => _servers[(uint)Interlocked.Increment(ref _next) % (uint)_servers.Length];

    public void Forget(string topic, ProduceStream stream) => _produceStreams.TryRemove(new(topic, stream));

    // HTTP's handler makes such a copy too, so a lane trusts the same servers as its call.
    private static SslClientAuthenticationOptions CopyFor(string host, SslClientAuthenticationOptions given) => new()
    {
        TargetHost = host,
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        AllowRenegotiation = given.AllowRenegotiation,
        AllowTlsResume = given.AllowTlsResume,
        CertificateChainPolicy = given.CertificateChainPolicy?.Clone(),
        CertificateRevocationCheckMode = given.CertificateRevocationCheckMode,
        CipherSuitesPolicy = given.CipherSuitesPolicy,
        ClientCertificateContext = given.ClientCertificateContext,
        ClientCertificates = given.ClientCertificates,
        EnabledSslProtocols = given.EnabledSslProtocols,
        LocalCertificateSelectionCallback = given.LocalCertificateSelectionCallback,
        RemoteCertificateValidationCallback = given.RemoteCertificateValidationCallback,
    };

    private static GrpcChannel Connect(string address, StreamHouseClientOptions options, TimeProvider clock, TlsConnector? tls)
    {
        SocketsHttpHandler handler = new()
        {
            UseProxy = false,
            UseCookies = false,
            ConnectCallback = tls is null ? options.ConnectCallback : tls.ConnectAsync,
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = StreamWindowBytes,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            ConnectTimeout = options.ConnectTimeout,
            KeepAlivePingDelay = TimeSpan.FromSeconds(20),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        };
        if (options.Tls is not null)
        {
            handler.SslOptions = options.Tls;
        }
        HttpMessageHandler calls = new GatheringHandler(ProducerService.ProduceStream, handler);
        HttpClient http = new(options.Login.IsEmpty ? calls : new LoginHandler(options, clock, calls)) { Timeout = Timeout.InfiniteTimeSpan };
        if (options.ClientId is { Length: > 0 })
        {
            http.DefaultRequestHeaders.Add(ClientIdHeader.Name, Uri.EscapeDataString(options.ClientId));
        }
        if (options.Zone.Length > 0)
        {
            http.DefaultRequestHeaders.Add(ZoneHeader.Name, Uri.EscapeDataString(options.Zone));
        }
        return GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            // With a bare handler, the channel would add its own connection attempts and delays. The client retries by itself.
            HttpClient = http,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = options.MessageBytesMax,
        });
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using StreamHouse.Hosting.Calling;
using StreamHouse.Hosting.Settings;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Clusters;

/// <summary>
/// Calls the peer ports of other nodes: over HTTP/2, or over a call stream for a small write of the metadata. Objects and files have their own
/// connections, so that they delay no commit.
/// </summary>
internal sealed class NodeLinks : INodeLinks, IDisposable
{
    private readonly ClusterSecret _secret;
    private readonly ListenerTls? _tls;
    private readonly HttpMessageInvoker _control;
    private readonly HttpMessageInvoker _bulk;

    /// <param name="secret">Goes with every call.</param>
    /// <param name="tls">Null for clear text.</param>
    public NodeLinks(ClusterSecret secret, ListenerTls? tls)
    {
        (_secret, _tls, _control, _bulk) = (secret, tls, Connect(), Connect());
        Streams = tls is null ? new(secret.Value, new()) : null;
    }

    /// <summary>Null with TLS, because call streams are clear text.</summary>
    public CallStreams? Streams { get; }

    /// <summary>The same proofs for the streams of Raft.</summary>
    public PeerAccess Access => new(ClusterSecret.Header, _secret.Value) { Encrypt = _tls is null ? null : EncryptAsync };

    public Task<PooledBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct) =>
        (call == CallNames.Write ? Streams?.TryCall(address, CallKind.Write, [.. request], ct) : null) ?? PostAsync(address, call, request, ct);

    private async Task<PooledBytes> PostAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        Pieces content = new(request);
        using HttpRequestMessage message = new(HttpMethod.Post, $"http://{address}{NodePort.CallsPath}/{call}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        message.Headers.TryAddWithoutValidation(ClusterSecret.Header, _secret.Value);
        try
        {
            bool isBulk = call is CallNames.StoreCopy or CallNames.BuildCopy or CallNames.ReadCopy or CallNames.ReadImage;
            using HttpResponseMessage response = await (isBulk ? _bulk : _control).SendAsync(message, ct);
            return await ReadAsync(address, response, ct);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException
            && e is not NodeUnavailableException && !(e is OperationCanceledException && ct.IsCancellationRequested))
        {
            // A port with TLS accepts a connection in clear text, and then closes it.
            bool mayNeedTls = _tls is null && call == CallNames.Hello
                && e is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError };
            string advice = mayNeedTls ? " If that node has Peers:TlsCertificatePath, this one needs it too." : "";
            throw new NodeUnavailableException($"{e.GetBaseException().Message.TrimEnd('.')}.{advice}", e) { HadNoEffect = content.TryWithhold() };
        }
        finally
        {
            await content.EndAsync();
        }
    }

    public async Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct)
    {
        Uri uri = new($"tcp://{address}");
        try
        {
            return [.. (await Dns.GetHostAddressesAsync(uri.IdnHost, ct)).Select(ip => ClusterSettings.Join(ip.ToString(), uri.Port))];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    public void Dispose()
    {
        _control.Dispose();
        _bulk.Dispose();
        Streams?.Dispose();
    }

    private static async Task<PooledBytes> ReadAsync(string address, HttpResponseMessage response, CancellationToken ct)
    {
        if (response is not { StatusCode: HttpStatusCode.OK, Content.Headers.ContentLength: > 0 and <= NodePort.MessageBytesMax and long length })
        {
            bool isSecretWrong = response.StatusCode == HttpStatusCode.Unauthorized;
            throw new NodeUnavailableException(
                isSecretWrong ? $"{address} has another secret (Peers:SecretPath)."
                : response.StatusCode == HttpStatusCode.ServiceUnavailable ? $"{address} is starting, stopping or overloaded."
                : $"{address} is not the peer port of a node: it answers with status {(int)response.StatusCode}.")
            {
                IsSecretWrong = isSecretWrong,
                HadNoEffect = isSecretWrong || response.StatusCode == HttpStatusCode.ServiceUnavailable,
            };
        }
        PooledBytes reply = new((int)length);
        try
        {
            await (await response.Content.ReadAsStreamAsync(ct)).ReadExactlyAsync(reply.Memory, ct);
            return reply;
        }
        catch
        {
            reply.Dispose();
            throw;
        }
    }

    // The callback encrypts the connection, so HTTP must not do it again.
    private HttpMessageInvoker Connect() => new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        InitialHttp2StreamWindowSize = 4 << 20,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),

        // A network that drops packets resets nothing. Pings end such a connection.
        KeepAlivePingDelay = TimeSpan.FromSeconds(2),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(3),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        PlaintextStreamFilter = (context, ct) => _tls is null ? new(context.PlaintextStream) : new(EncryptAsync(
            context.PlaintextStream, new DnsEndPoint(context.InitialRequestMessage.RequestUri!.IdnHost, 0), ct)),
    });

    private async Task<Stream> EncryptAsync(Stream connection, EndPoint address, CancellationToken ct)
    {
        string? refusal = null;
        SslClientAuthenticationOptions options = _tls!.ForPeer(((DnsEndPoint)address).Host, reason => refusal = reason);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, PortSplitter.NodeProtocol];
        SslStream stream = new(connection);
        try
        {
            await stream.AuthenticateAsClientAsync(options, ct);
            return stream;
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            await stream.DisposeAsync();
            throw new IOException($"It is not accepted as a node: {refusal ?? "the TLS handshake failed. Check Peers:TlsCertificatePath on both"}.");
        }
    }

    /// <summary>A request's body. It knows whether any of it was sent, and when it is no longer read.</summary>
    private sealed class Pieces(IReadOnlyList<ReadOnlyMemory<byte>> pieces) : HttpContent
    {
        private readonly Lock _lock = new();
        private Task? _sending;
        private bool _isWithheld;

        /// <summary>Returns true if nothing was sent. Nothing will be then.</summary>
        public bool TryWithhold()
        {
            lock (_lock)
            {
                _isWithheld = true;
                return _sending is null;
            }
        }

        public async Task EndAsync() => await (TryWithhold() ? Task.CompletedTask : _sending!).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_lock)
            {
                _sending = _isWithheld ? throw new IOException("The call has ended.") : sent.Task;
            }
            try
            {
                foreach (ReadOnlyMemory<byte> piece in pieces)
                {
                    await stream.WriteAsync(piece, cancellationToken);
                }
            }
            finally
            {
                sent.SetResult();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = pieces.Sum(static piece => (long)piece.Length);
            return true;
        }
    }
}

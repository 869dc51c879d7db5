using System.Net;
using System.Security.Authentication;
using Grpc.Core;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Peers;

/// <summary>Connects to other servers with TLS, and refuses those that come without it.</summary>
internal sealed class PeerTls(ListenerTls tls, ILogger log)
{
    /// <summary>The path of the requests of other servers.</summary>
    private const string Requests = "/streamhouse.peer.v1.PeerService/{method}";

    private readonly LogThrottle _failed = new(TimeProvider.System);

    /// <summary>Refuses requests of other servers at a port without TLS.</summary>
    public void RefuseInClearText(IEndpointRouteBuilder endpoints) => endpoints.MapPost(Requests, context =>
    {
        tls.LogRefusal(
            new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort),
            "it uses the gRPC port, without a certificate");
        GrpcGate.Refuse(
            context, StatusCode.Unauthenticated, "This server accepts other servers only with a certificate. Set Peers:TlsCertificatePath on both.");
        return Task.CompletedTask;
    }).WithMetadata(new WithoutLogin());

    /// <summary>Connects to another server. For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    /// <exception cref="IOException">The server does not belong to the fleet, or does not respond.</exception>
    public ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct) => ConnectAsync(context.DnsEndPoint, ct);

    /// <summary>Connects to the port that another server has for servers.</summary>
    public async ValueTask<Stream> ConnectAsync(DnsEndPoint address, CancellationToken ct)
    {
        string? refusal = null;
        try
        {
            return await TlsConnector.OpenAsync(address, tls.ForPeer(address.Host, reason => refusal = reason), ct);
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            string reason = refusal ?? $"the TLS handshake failed: {(e.InnerException ?? e).Message}";
            if (_failed.TryEnter())
            {
                log.NoPeerConnection($"{address.Host}:{address.Port}", reason);
            }
            throw new IOException($"{address.Host}:{address.Port} is not accepted as a server of this fleet: {reason}.", e);
        }
    }
}

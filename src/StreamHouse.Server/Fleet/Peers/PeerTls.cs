using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using StreamHouse.Server.Hosting;

namespace StreamHouse.Server.Fleet.Peers;

/// <summary>Both ends of TLS connections between servers.</summary>
internal sealed class PeerTls(PeerCertificates certificates, ILogger log)
{
    /// <summary>The path of the requests of other servers.</summary>
    private const string Requests = "/streamhouse.peer.v1.PeerService/{method}";

    private static readonly object Refusal = new();

    private readonly LogThrottle _refused = new(TimeProvider.System);
    private readonly LogThrottle _failed = new(TimeProvider.System);

    /// <summary>Creates TLS between servers. Null if there is no certificate.</summary>
    /// <exception cref="StartupException">See <see cref="PeerCertificates"/>.</exception>
    public static PeerTls? Of(PeerOptions options, ILogger log) =>
        options.TlsCertificatePath.Length == 0 ? null : new PeerTls(new PeerCertificates(options, TimeProvider.System, log), log);

    /// <summary>Makes a listener accept only servers of the fleet.</summary>
    public void Secure(ListenOptions listener)
    {
        listener.Use(next => async connection =>
        {
            connection.Items[Refusal] = "it speaks no TLS, or does not trust this server's certificate";
            await next(connection);
            if (connection.Items[Refusal] is string reason)
            {
                Refuse(connection.RemoteEndPoint, reason);
            }
        });
        listener.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = handshake => new ValueTask<SslServerAuthenticationOptions>(
                certificates.ForServer(reason => handshake.Connection.Items[Refusal] = reason)),
        });
    }

    /// <summary>Refuses requests of other servers at a port without TLS.</summary>
    public void RefuseInClearText(IEndpointRouteBuilder endpoints) => endpoints.MapPost(Requests, context =>
    {
        Refuse(
            new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort),
            "it uses the gRPC port, without a certificate");
        context.Response.ContentType = "application/grpc";
        context.Response.Headers["grpc-status"] = "16";
        context.Response.Headers["grpc-message"] = "This server accepts other servers only with a certificate. Set Peers:TlsCertificatePath on both.";
        return Task.CompletedTask;
    });

    /// <summary>Connects to another server. For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    /// <exception cref="IOException">The server does not belong to the fleet, or does not respond.</exception>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        DnsEndPoint address = context.DnsEndPoint;
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        string? refusal = null;
        try
        {
            await socket.ConnectAsync(address, ct);
            SslStream stream = new(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(certificates.ForClient(address.Host, reason => refusal = reason), ct);
            return stream;
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (e is AuthenticationException or IOException)
            {
                string reason = refusal ?? $"the TLS handshake failed: {(e.InnerException ?? e).Message}";
                if (_failed.TryEnter())
                {
                    log.NoPeerConnection($"{address.Host}:{address.Port}", reason);
                }
                throw new IOException($"{address.Host}:{address.Port} is not accepted as a server of this fleet: {reason}.", e);
            }
            throw;
        }
    }

    private void Refuse(EndPoint? remote, string reason)
    {
        if (_refused.TryEnter())
        {
            log.PeerRefused(remote, reason);
        }
    }
}

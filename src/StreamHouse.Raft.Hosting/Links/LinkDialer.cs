using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>A link to open.</summary>
/// <param name="Greeting">Goes to the service.</param>
/// <param name="Patience">Limits the whole attempt.</param>
internal sealed record LinkTarget(EndPoint Address, LinkService Service, byte[] Greeting, TimeSpan Patience)
{
    /// <summary>See <see cref="LinkSocket.Blocks"/>. The attempt blocks too.</summary>
    public bool Blocks { get; init; }
}

/// <summary>Opens connections to other servers. It returns each failure, because an election must not wait for exceptions.</summary>
internal static class LinkDialer
{
    /// <summary>A dying process can close its connections before its port.</summary>
    private const int Probes = 3;

    private static readonly TimeSpan ProbesMax = TimeSpan.FromSeconds(1);
    private static readonly LinkFailure Late = new(LinkFault.Unreachable, "it has not answered in time");

    private static readonly LinkFailure NoLink = new(
        LinkFault.NoLink, "it has ended the handshake. It may be no peer port, run release 0.6.0, or refuse this server's Peers:TlsCertificatePath");

    /// <summary>Opens a link, and waits until the service has accepted it.</summary>
    public static async Task<(Link? Link, LinkFailure? Failure)> OpenAsync(this LinkTrust trust, LinkTarget target, CancellationToken ct)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(ct);
        late.CancelAfter(target.Patience);
        (LinkTls? tls, LinkFailure? failure) = await trust.ConnectAsync(target.Address, [Link.Protocol], target.Blocks, late.Token);
        if (tls is null)
        {
            return (null, failure);
        }
        Link link = new(tls);
        if (tls.NegotiatedApplicationProtocol == Link.Protocol)
        {
            using CancellationTokenRegistration cancellation = late.Token.Register(link.Break);
            byte[] proof = trust.Keys.Proof;
            await link.SendNoteAsync([(byte)target.Service, (byte)proof.Length, .. proof, .. target.Greeting]);
            failure = await link.ReadAnswerAsync();
        }
        if (failure?.Fault == LinkFault.None)
        {
            link.KeepAlive(trust.PingInterval);
            return (link, null);
        }
        link.Dispose();
        return (null, failure ?? (late.IsCancellationRequested ? Late : NoLink));
    }

    /// <summary>Connects, and makes the TLS handshake.</summary>
    public static async Task<(LinkTls? Tls, LinkFailure? Failure)> ConnectAsync(
        this LinkTrust trust, EndPoint address, List<SslApplicationProtocol> protocols, bool blocks, CancellationToken ct)
    {
        (LinkSocket? socket, LinkFailure? failure) = await ConnectAsync(address, blocks, trust.Revoked, ct);
        if (socket is null)
        {
            return (null, failure);
        }
        SslClientAuthenticationOptions options = trust.ForClient((address as DnsEndPoint)?.Host ?? "", refusal => failure = refusal);
        options.ApplicationProtocols = protocols;
        LinkTls tls = new(socket);
        try
        {
            using CancellationTokenRegistration cancellation = ct.Register(socket.Break);
            await tls.AuthenticateAsClientAsync(options, CancellationToken.None);
            return (tls, null);
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            tls.Dispose();
            return (null, failure ?? (ct.IsCancellationRequested ? Late : NoLink));
        }
    }

    /// <summary>Finds out whether a link has ended because the other process has.</summary>
    public static async Task<bool> IsPortClosedAsync(EndPoint address, CancellationToken ct)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(ct);
        late.CancelAfter(ProbesMax);
        for (int probe = 0; probe < Probes && !late.IsCancellationRequested; probe++)
        {
            (LinkSocket? socket, LinkFailure? failure) = await ConnectAsync(address, blocks: false, CancellationToken.None, late.Token);
            if (failure?.Fault == LinkFault.PortClosed)
            {
                return true;
            }
            socket?.Dispose();
            await Task.Delay(probe, CancellationToken.None);
        }
        return false;
    }

    private static async Task<(LinkSocket? Socket, LinkFailure? Failure)> ConnectAsync(
        EndPoint address, bool blocks, CancellationToken revoked, CancellationToken ct)
    {
        Socket? socket = null;
        SocketError error;
        try
        {
            socket = new(SocketType.Stream, ProtocolType.Tcp);
            using (ct.Register(socket.Dispose))
            {
                error = blocks ? Connect(socket, address) : await ConnectAsync(socket, address);
            }

            // On the loopback interface, a socket can connect to itself if no process listens on the port.
            error = error == SocketError.Success && Equals(socket.LocalEndPoint, socket.RemoteEndPoint) ? SocketError.ConnectionRefused : error;
            if (error == SocketError.Success)
            {
                return (new(socket, revoked) { Blocks = blocks }, null);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException or ArgumentException or NotSupportedException)
        {
            error = (e as SocketException)?.SocketErrorCode ?? SocketError.ConnectionAborted;
        }
        socket?.Dispose();
        LinkFault fault = error == SocketError.ConnectionRefused ? LinkFault.PortClosed : LinkFault.Unreachable;
        return (null, ct.IsCancellationRequested ? Late : new(fault, new SocketException((int)error).Message));
    }

    private static SocketError Connect(Socket socket, EndPoint address)
    {
        socket.Connect(address);
        return SocketError.Success;
    }

    private static async Task<SocketError> ConnectAsync(Socket socket, EndPoint address)
    {
        TaskCompletionSource done = new();
        using SocketAsyncEventArgs attempt = new() { RemoteEndPoint = address };
        attempt.Completed += (_, _) => done.SetResult();
        await (socket.ConnectAsync(attempt) ? done.Task : Task.CompletedTask);
        return attempt.SocketError;
    }
}

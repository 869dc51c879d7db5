using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>Serves a link until the task ends. It must first answer the hello.</summary>
internal delegate Task LinkHandler(Link link, byte[] greeting);

/// <summary>The port for other servers. It hands out no connection before its other end has proved itself. Thread-safe.</summary>
internal sealed class LinkPort(LinkTrust trust) : IDisposable
{
    public const int ConnectionsMax = 4096;

    /// <summary>With more connections in their handshake, the oldest makes room. So strangers cannot keep the servers out.</summary>
    public const int UnprovenMax = 256;

    private const int TlsHandshake = 0x16;

    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(10);
    private static readonly LinkFailure ClearText = new(LinkFault.NoLink, "it speaks no TLS. It may be a client, or run release 0.6.0");

    private static readonly LinkFailure NoHandshake = new(
        LinkFault.NoLink, "it does not trust this server. It has another secret (Peers:SecretPath), or another Peers:TlsAuthorityPath");

    private readonly Lock _lock = new();
    private readonly HashSet<LinkSocket> _open = [];
    private readonly LinkedList<LinkSocket> _unproven = [];
    private Socket? _listener;
    private volatile bool _isClosed;

    /// <summary>The services that run now.</summary>
    public ConcurrentDictionary<LinkService, LinkHandler> Services { get; } = [];

    /// <summary>The other protocols, in the order of preference. Each serves a connection until its task ends. Add them before the start.</summary>
    public OrderedDictionary<SslApplicationProtocol, Func<LinkTls, Task>> Protocols { get; } = [];

    /// <summary>Offered each connection without TLS. It returns null to refuse it. Set it before the start.</summary>
    public Func<LinkSocket, Task?>? TakeClearText { get; set; }

    /// <summary>Returns the bound address.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public IPEndPoint Start(IPEndPoint address)
    {
        Socket listener = _listener = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (address.Address.Equals(IPAddress.IPv6Any))
        {
            listener.DualMode = true;
        }
        listener.Bind(address);
        listener.Listen();
        ThreadPool.UnsafeQueueUserWorkItem(state => _ = AcceptAllAsync(listener), null);
        return (IPEndPoint)listener.LocalEndPoint!;
    }

    /// <summary>Closes the port, and then its connections.</summary>
    public void Dispose()
    {
        LinkSocket[] open;
        lock (_lock)
        {
            (_isClosed, open) = (true, [.. _open]);
        }
        _listener?.Dispose();
        Array.ForEach(open, static socket => socket.Break());
    }

    private async Task AcceptAllAsync(Socket listener)
    {
        while (!_isClosed)
        {
            Socket? accepted = null;
            try
            {
                accepted = await listener.AcceptAsync();
                _ = ServeAsync(new(accepted, trust.Revoked));
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException)
            {
                // The port has closed, a connection was reset, or the process has no descriptor left.
                accepted?.Dispose();
                await Task.Delay(10);
            }
        }
    }

    private async Task ServeAsync(LinkSocket socket)
    {
        using LinkTls tls = new(socket);
        using Link link = new(tls);
        try
        {
            Func<Task>? serve;
            using (new Timer(_ => socket.Break(), null, ProofTimeout, Timeout.InfiniteTimeSpan))
            {
                // The handshake blocks a thread, so that the socket stays fit for a service with a thread of its own.
                socket.Blocks = true;
                serve = TryTrack(socket) ? await OwnThread.RunAsync("link handshake", () => AdmitAsync(tls, link)) : null;
                socket.Blocks = false;
            }
            lock (_lock)
            {
                _unproven.Remove(socket);
            }
            await (serve?.Invoke() ?? Task.CompletedTask);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The other end has left the handshake, or has sent a malformed frame.
        }
        finally
        {
            lock (_lock)
            {
                _unproven.Remove(socket);
                _open.Remove(socket);
            }
        }
    }

    private bool TryTrack(LinkSocket socket)
    {
        lock (_lock)
        {
            if (_isClosed || _open.Count >= ConnectionsMax)
            {
                return false;
            }
            if (_unproven.Count >= UnprovenMax)
            {
                _unproven.First!.Value.Break();
                _unproven.RemoveFirst();
            }
            _unproven.AddLast(socket);
            return _open.Add(socket);
        }
    }

    /// <summary>Returns what serves the connection. Null if it is refused.</summary>
    private async Task<Func<Task>?> AdmitAsync(LinkTls tls, Link link)
    {
        int first = await tls.Socket.PeekAsync();
        if (first != TlsHandshake)
        {
            // Probes and load balancers send nothing.
            return first < 0 ? null : () => TakeClearText?.Invoke(tls.Socket) ?? RefuseAsync(tls, ClearText);
        }
        if (await FindFailureAsync(tls) is { } failure)
        {
            return () => RefuseAsync(tls, failure);
        }
        if (tls.NegotiatedApplicationProtocol != Link.Protocol)
        {
            return Protocols.TryGetValue(tls.NegotiatedApplicationProtocol, out Func<LinkTls, Task>? other) ? () => other(tls) : null;
        }
        if (await link.ReadNoteAsync() is not [byte service, byte proofBytes, .. byte[] rest] || proofBytes > rest.Length)
        {
            return null;
        }
        if (!trust.Keys.AcceptsProof(rest[..proofBytes]))
        {
            await link.AnswerAsync(LinkFault.OtherSecret, LinkTrust.OtherSecret.Reason);
            return () => RefuseAsync(tls, LinkTrust.OtherSecret);
        }
        return () => HandOverAsync(link, (LinkService)service, rest[proofBytes..]);
    }

    private async Task<LinkFailure?> FindFailureAsync(LinkTls tls)
    {
        LinkFailure? failure = null;
        SslServerAuthenticationOptions options = trust.ForServer(refusal => failure = refusal);
        options.ApplicationProtocols = [Link.Protocol, .. Protocols.Keys];
        try
        {
            await tls.AuthenticateAsServerAsync(options, CancellationToken.None);
            return null;
        }
        catch (AuthenticationException)
        {
            return failure ?? NoHandshake;
        }
    }

    private Task HandOverAsync(Link link, LinkService service, byte[] greeting)
    {
        if (!Services.TryGetValue(service, out LinkHandler? serve))
        {
            return link.AnswerAsync(LinkFault.NotServed, "it is starting or stopping").AsTask();
        }
        link.KeepAlive(trust.PingInterval);
        return serve(link, greeting);
    }

    private Task RefuseAsync(LinkTls tls, LinkFailure failure)
    {
        trust.NoteRefusal(tls.Socket.Remote, failure);
        return Task.CompletedTask;
    }
}

using System.Net;
using System.Net.Security;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Peers;

/// <summary>No connection to another server was made.</summary>
internal sealed class LinkException(string address, LinkFailure failure) : IOException($"No connection to {address}: {failure.Reason.TrimEnd('.')}.")
{
    public LinkFault Fault => failure.Fault;
}

/// <summary>TLS between servers. Their certificates come from the shared secret, unless the operator has given them others. Thread-safe.</summary>
/// <param name="keys">Come from the secret.</param>
/// <param name="certificates">The operator's certificates, or null.</param>
/// <param name="log">Gets the refusals.</param>
internal sealed class PeerTls(LinkKeys keys, ListenerTls? certificates, ILogger log) : LinkTrust(keys)
{
    private readonly LogThrottle _failed = new(TimeProvider.System);
    private readonly LogThrottle _refused = new(TimeProvider.System);

    /// <summary>Whether the operator has given this server a certificate.</summary>
    public bool HasAuthority => certificates is not null;

    public override SslServerAuthenticationOptions ForServer(Action<LinkFailure> onRefused) =>
        certificates?.ForServer(reason => onRefused(new(LinkFault.Untrusted, reason))) ?? base.ForServer(onRefused);

    public override SslClientAuthenticationOptions ForClient(string host, Action<LinkFailure> onRefused) =>
        certificates?.ForPeer(host, reason => onRefused(new(LinkFault.Untrusted, reason))) ?? base.ForClient(host, onRefused);

    public override void NoteRefusal(IPEndPoint remote, LinkFailure failure)
    {
        if (failure.Fault == LinkFault.Untrusted)
        {
            certificates?.OnRefused?.Invoke(remote.Address, failure.Reason);
        }
        if (_refused.TryEnter())
        {
            log.PeerRefused(remote, failure.Reason);
        }
    }

    /// <summary>Connects to another server for gRPC. For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    /// <exception cref="LinkException">The server does not belong to the fleet, or does not respond.</exception>
    public ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct) =>
        ConnectAsync(context.DnsEndPoint, [SslApplicationProtocol.Http2], ct);

    /// <summary>Connects to the peer port of another server.</summary>
    public async ValueTask<Stream> ConnectAsync(DnsEndPoint address, List<SslApplicationProtocol> protocols, CancellationToken ct)
    {
        (LinkTls? tls, LinkFailure? failure) = await this.ConnectAsync(address, protocols, blocks: false, ct);
        if (tls is not null)
        {
            return tls;
        }
        ct.ThrowIfCancellationRequested();
        string name = $"{address.Host}:{address.Port}";
        if (failure!.Fault is LinkFault.Untrusted or LinkFault.OtherSecret && _failed.TryEnter())
        {
            log.NoPeerConnection(name, failure.Reason);
        }
        throw new LinkException(name, failure);
    }
}

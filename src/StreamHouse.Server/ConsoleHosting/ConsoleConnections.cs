using System.Net.Security;
using System.Net.Sockets;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Listening;

namespace StreamHouse.Server.ConsoleHosting;

/// <summary>
/// Connects the console's clients to the gRPC API. With TLS, the gRPC port may have a certificate for another name, and may demand one of each
/// client. So the console recognizes its own server by the certificate itself, and reaches other servers at their port for servers.
/// </summary>
internal sealed class ConsoleConnections(ServerIdentity identity, ICluster cluster, PeerTls? peers)
{
    /// <summary>The address of this server's gRPC port.</summary>
    public string OwnAddress => Own.Address;

    /// <summary>Whether clients need <see cref="ConnectAsync"/>.</summary>
    public bool AreOwn => Own.UsesTls || peers is not null;

    private BoundListener Own => identity.Listeners.Single(l => l.Protocol == BoundListener.Grpc);

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        Uri server = context.InitialRequestMessage.RequestUri!;
        ClusterNode? node = cluster.View?.Nodes.FirstOrDefault(one => IsAt(one.Session.Endpoints.GetValueOrDefault(BoundListener.Grpc), server));

        // A server cannot always reach itself at the address that it advertises.
        if (peers is null || IsAt(OwnAddress, server) || node?.AgentId == identity.Name)
        {
            return Own.Tls is { } tls ? await TlsConnector.OpenAsync(PeerAddresses.EndPointOf(OwnAddress), tls.ForItself(), ct) : await OpenAsync(OwnAddress, ct);
        }
        IReadOnlyDictionary<string, string> other = node?.Session.Endpoints
            ?? throw new IOException($"{server.Authority} is not a server of this fleet.");

        // Only a server of 0.6.0 can lack a peer port.
        return other.TryGetValue(BoundListener.Peers, out string? address)
            ? await peers.ConnectAsync(PeerAddresses.EndPointOf(address), [SslApplicationProtocol.Http2], ct)
            : peers.HasAuthority ? throw new IOException($"{server.Authority} has no certificate for other servers.")
            : await OpenAsync(other[BoundListener.Grpc], ct);
    }

    private static async Task<Stream> OpenAsync(string address, CancellationToken ct)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(PeerAddresses.EndPointOf(address), ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool IsAt(string? address, Uri server) => address is not null && new Uri(address).Authority == server.Authority;
}

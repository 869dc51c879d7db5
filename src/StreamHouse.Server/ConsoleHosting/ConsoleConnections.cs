using System.Net.Security;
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
    public bool UsesTls => Own.UsesTls;

    private BoundListener Own => identity.Listeners.Single(l => l.Protocol == BoundListener.Grpc);

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        Uri server = context.InitialRequestMessage.RequestUri!;
        if (peers is null || IsAt(OwnAddress, server))
        {
            return await TlsConnector.OpenAsync(PeerTls.EndPointOf(OwnAddress), Own.Tls!.ForItself(), ct);
        }
        string address = cluster.View?.Nodes.Select(node => node.Session.Endpoints)
            .FirstOrDefault(endpoints => IsAt(endpoints.GetValueOrDefault(BoundListener.Grpc), server))?.GetValueOrDefault(BoundListener.Peers)
            ?? throw new IOException($"{server.Authority} is not a server of this fleet.");
        return await peers.ConnectAsync(PeerTls.EndPointOf(address), [SslApplicationProtocol.Http2], ct);
    }

    private static bool IsAt(string? address, Uri server) => address is not null && new Uri(address).Authority == server.Authority;
}

using System.ComponentModel.DataAnnotations;
using System.Net;
using StreamHouse.Hosting.Settings;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Peers;

/// <summary>The connections between servers. They always use TLS, and without a certificate its keys come from the shared secret.</summary>
internal sealed record PeerOptions : TlsSettings
{
    public const string PortName = "peer";
    public const string PortFlag = "--set Peers:Port";

    /// <summary>Port for the other servers; 0 picks a free port.</summary>
    [Range(0, 65535)]
    public int Port { get; init; } = 50052;

    /// <summary>File with the secret that all servers of a Raft cluster share.</summary>
    public string SecretPath { get; init; } = "";

    /// <summary>Returns the address to bind. The others learn a server's port from the metadata, unless the server holds replicas.</summary>
    /// <remarks>So a server that may share its machine with others takes a free port by default.</remarks>
    public static IPEndPoint AddressOf(ServerSettings settings)
    {
        (ServerOptions server, PeerOptions peers) = (settings.Get<ServerOptions>(), settings.Get<PeerOptions>());
        bool isGiven = peers.TlsCertificatePath.Length > 0 || settings.InForce.Any(static s => s is { Setting.Key: "Peers:Port", Source.Length: > 0 });
        bool holds = server is { IsCluster: true, IsApiServer: false } || settings.Get<ClusterOptions>().HoldsReplicas;
        bool mayShareMachine = IPAddress.IsLoopback(server.BindAddress) || server.GrpcPort != new ServerOptions().GrpcPort;
        return new(server.BindAddress, isGiven || holds || !mayShareMachine ? peers.Port : 0);
    }
}

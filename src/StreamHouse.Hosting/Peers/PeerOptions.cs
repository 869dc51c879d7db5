using System.ComponentModel.DataAnnotations;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Peers;

/// <summary>TLS between the servers of a fleet. Without it, they use each other's gRPC port in clear text.</summary>
internal sealed record PeerOptions : TlsSettings
{
    /// <summary>Port for the other servers; 0 picks a free port. Only a node of a Raft cluster uses it without a certificate.</summary>
    [Range(0, 65535)]
    public int Port { get; init; } = 50052;

    /// <summary>File with the secret that all servers of a Raft cluster share.</summary>
    public string SecretPath { get; init; } = "";
}

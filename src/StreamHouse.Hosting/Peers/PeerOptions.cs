using System.ComponentModel.DataAnnotations;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Peers;

/// <summary>TLS between the servers of a fleet. Without it, they use each other's gRPC port in clear text.</summary>
internal sealed record PeerOptions : TlsSettings
{
    /// <summary>Port for the other servers, with TLS; 0 picks a free port. Unused without a certificate.</summary>
    [Range(0, 65535)]
    public int Port { get; init; } = 50052;
}

using System.ComponentModel.DataAnnotations;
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

    /// <summary>File with the secret that all servers share. A fleet without it uses a key from its metadata.</summary>
    public string SecretPath { get; init; } = "";
}

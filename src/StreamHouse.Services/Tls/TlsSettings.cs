using StreamHouse.Rpc.Tls;

namespace StreamHouse.Services.Tls;

/// <summary>The TLS settings that the section of every listener has. Those at the top level are the defaults for Kafka, gRPC and HTTP.</summary>
public abstract record TlsSettings
{
    /// <summary>PEM file with the server's certificate, followed by its chain. A listener without one uses clear text.</summary>
    public string TlsCertificatePath { get; init; } = "";

    /// <summary>PEM file with the certificate's private key. Empty if the certificate's file contains it.</summary>
    public string TlsKeyPath { get; init; } = "";

    /// <summary>PEM file with one or more authorities (CAs). If it is set, the other end needs a certificate from one of them.</summary>
    public string TlsAuthorityPath { get; init; } = "";

    /// <summary>Returns the files in force. A certificate and its key always come from the same section.</summary>
    internal TlsFiles GetFiles(TlsSettings? defaults = null)
    {
        TlsSettings own = TlsCertificatePath.Length > 0 || TlsKeyPath.Length > 0 ? this : defaults ?? this;
        TlsSettings trusted = TlsAuthorityPath.Length > 0 ? this : defaults ?? this;
        return new TlsFiles(own.TlsCertificatePath, own.TlsKeyPath, trusted.TlsAuthorityPath);
    }
}

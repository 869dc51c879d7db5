using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Rpc.Tls;

/// <summary>The contents of <see cref="TlsFiles"/> at one moment.</summary>
internal sealed class TlsCredentials(SslStreamCertificateContext? own, X509Certificate2Collection? authorities, string source)
{
    /// <summary>This end's certificate with its chain and key, or null.</summary>
    public SslStreamCertificateContext? Own => own;

    /// <summary>The text of the files. It contains the private key.</summary>
    public string Source => source;

    /// <summary>Creates the rules for the certificate of the other end. Null without authorities.</summary>
    public X509ChainPolicy? CreatePolicy()
    {
        if (authorities is null)
        {
            return null;
        }

        // No downloads. Otherwise a stranger's certificate could make this process request any URL, and block a thread meanwhile.
        X509ChainPolicy policy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    /// <summary>Creates the options of a gRPC connection to a host.</summary>
    public SslClientAuthenticationOptions ForClient(string host) => new()
    {
        TargetHost = host,
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        ClientCertificateContext = own,
        CertificateChainPolicy = CreatePolicy(),
    };
}

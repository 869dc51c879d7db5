using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>Decides whom a server accepts at the other end of a connection: each server with one of its keys. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer holds nothing.")]
internal class LinkTrust(LinkKeys keys)
{
    public static readonly LinkFailure OtherSecret = new(LinkFault.OtherSecret, "it has another secret than this server (Peers:SecretPath)");

    private static readonly LinkFailure Unmarked = new(
        LinkFault.Untrusted, "its certificate does not come from a secret. If it has Peers:TlsCertificatePath, this server needs that too");

    // The fastest cipher, for TLS 1.3 and 1.2. Only Linux lets a connection choose it in both versions.
    private static readonly CipherSuitesPolicy? Ciphers = OperatingSystem.IsLinux()
        ? new([TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256])
        : null;

    private volatile LinkKeys _keys = keys;
    private volatile CancellationTokenSource _revoked = new();

    /// <summary>Encrypts, but accepts everybody, because its key is no secret.</summary>
    public static LinkTrust Everybody { get; } = new(new(new byte[1]));

    public LinkKeys Keys => _keys;

    /// <summary>Ends a connection when one of the keys goes. Read it before <see cref="Keys"/>.</summary>
    public CancellationToken Revoked => _revoked.Token;

    /// <summary>The time between two pings of a link.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Uses other keys from now on. For one caller at a time.</summary>
    public void Replace(LinkKeys next)
    {
        (LinkKeys former, CancellationTokenSource revoked) = (_keys, _revoked);
        _keys = next;
        if (!next.Include(former))
        {
            _revoked = new();
            revoked.Cancel();
        }
    }

    /// <summary>Creates the options for an accepted connection.</summary>
    /// <param name="onRefused">Called if the certificate of the other end is refused.</param>
    public virtual SslServerAuthenticationOptions ForServer(Action<LinkFailure> onRefused) => new()
    {
        ServerCertificateContext = _keys.Certificate,
        ClientCertificateRequired = true,
        CertificateChainPolicy = NoAuthorities(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => Accepts(shown, onRefused),
        AllowTlsResume = false,
    };

    /// <summary>Does the same for a connection to another server.</summary>
    public virtual SslClientAuthenticationOptions ForClient(string host, Action<LinkFailure> onRefused) => new()
    {
        TargetHost = "",
        CipherSuitesPolicy = Ciphers,
        ClientCertificateContext = _keys.Certificate,
        CertificateChainPolicy = NoAuthorities(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => Accepts(shown, onRefused),
        AllowTlsResume = false,
    };

    /// <summary>Learns that the port has refused a connection.</summary>
    public virtual void NoteRefusal(IPEndPoint remote, LinkFailure failure)
    {
    }

    // No downloads. Otherwise a stranger's certificate could make this process request any URL.
    private static X509ChainPolicy NoAuthorities() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private bool Accepts(X509Certificate? shown, Action<LinkFailure> onRefused)
    {
        if (shown is X509Certificate2 certificate && _keys.Accepts(certificate))
        {
            return true;
        }
        onRefused(shown is X509Certificate2 other && LinkKeys.MarksOf(other) is not null ? OtherSecret : Unmarked);
        return false;
    }
}

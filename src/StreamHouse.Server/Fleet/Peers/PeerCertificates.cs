using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.Server.Hosting;

namespace StreamHouse.Server.Fleet.Peers;

/// <summary>
/// This server's certificate, and the authority that has issued all certificates of the fleet. Each side of a connection checks the other's
/// certificate, but not its host names, because each of these certificates belongs to a server of the fleet. New connections use renewed files.
/// Thread-safe.
/// </summary>
internal sealed class PeerCertificates
{
    private readonly PeerOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private string _seen;
    private string? _loggedFault;
    private Files _files;

    /// <param name="options">The paths of the files.</param>
    /// <param name="clock">Tells whether the certificate is valid.</param>
    /// <param name="log">The log.</param>
    /// <exception cref="StartupException">A file cannot be used, or the certificate is not valid now.</exception>
    public PeerCertificates(PeerOptions options, TimeProvider clock, ILogger log)
    {
        (_options, _clock, _log) = (options, clock, log);
        _seen = ReadTexts();
        _files = Read();
    }

    /// <summary>Creates the options for a connection from another server.</summary>
    /// <param name="onRefused">Called with the reason if its certificate is refused. Called with null if it is accepted.</param>
    public SslServerAuthenticationOptions ForServer(Action<string?> onRefused)
    {
        Files files = Current();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = files.Own,
            ClientCertificateRequired = true,
            CertificateChainPolicy = PolicyOf(files.Authority),
            RemoteCertificateValidationCallback = (_, _, chain, errors) => Check(chain, errors, onRefused),
        };
    }

    /// <summary>Creates the options for a connection to another server.</summary>
    /// <param name="host">The server's name or address.</param>
    /// <param name="onRefused">See <see cref="ForServer"/>.</param>
    public SslClientAuthenticationOptions ForClient(string host, Action<string?> onRefused)
    {
        Files files = Current();
        return new SslClientAuthenticationOptions
        {
            TargetHost = IPAddress.TryParse(host, out _) ? "" : host,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            ClientCertificateContext = files.Own,
            CertificateChainPolicy = PolicyOf(files.Authority),
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                Check(chain, errors & ~SslPolicyErrors.RemoteCertificateNameMismatch, onRefused),
        };
    }

    private static bool Check(X509Chain? chain, SslPolicyErrors errors, Action<string?> onRefused)
    {
        onRefused(
            errors == SslPolicyErrors.None ? null
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable) ? "it has shown no certificate"
            : $"its certificate is not valid here: {Describe(chain)}");
        return errors == SslPolicyErrors.None;
    }

    private static string Describe(X509Chain? chain) =>
        string.Join(", ", (chain?.ChainStatus ?? []).Select(s => s.StatusInformation.Trim().TrimEnd('.')).Distinct());

    private static X509ChainPolicy PolicyOf(X509Certificate2Collection authority)
    {
        // No downloads. Otherwise a stranger's certificate could make this server request any URL, and block a thread meanwhile.
        X509ChainPolicy policy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authority);
        return policy;
    }

    // Compares contents, because the timestamps of symbolic links do not change when Kubernetes renews a secret.
    private Files Current()
    {
        lock (_lock)
        {
            try
            {
                string texts = ReadTexts();
                if (texts != _seen)
                {
                    // If this fails, the next connection tries again, because a certificate may become valid later.
                    _files = Read();
                    (_seen, _loggedFault) = (texts, null);
                    _log.PeerCertificateRenewed(_files.Own.TargetCertificate.NotAfter);
                }
            }
            catch (StartupException e)
            {
                if (e.Message != _loggedFault)
                {
                    _loggedFault = e.Message;
                    _log.PeerCertificateUnusable(e.Message);
                }
            }
            return _files;
        }
    }

    private string ReadTexts()
    {
        try
        {
            string key = _options.TlsKeyPath.Length > 0 ? File.ReadAllText(_options.TlsKeyPath) : "";
            return File.ReadAllText(_options.TlsCertificatePath) + key + File.ReadAllText(_options.TlsAuthorityPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Refuse(
                $"A file for TLS between servers cannot be read: {e.Message}",
                "Peers:TlsCertificatePath, Peers:TlsKeyPath, Peers:TlsAuthorityPath");
        }
    }

    private Files Read()
    {
        SslStreamCertificateContext own = PemCertificate.Read("Peers", _options.TlsCertificatePath, _options.TlsKeyPath);
        X509Certificate2 certificate = own.TargetCertificate;
        DateTime now = _clock.GetLocalNow().DateTime;
        if (now > certificate.NotAfter || now < certificate.NotBefore)
        {
            throw Refuse(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The certificate '{_options.TlsCertificatePath}' is valid from {certificate.NotBefore:u} to {certificate.NotAfter:u}, not now. Renew it."),
                "Peers:TlsCertificatePath");
        }
        X509Certificate2Collection authority = ReadAuthority();
        using X509Chain chain = new() { ChainPolicy = PolicyOf(authority) };
        chain.ChainPolicy.ExtraStore.AddRange(own.IntermediateCertificates.ToArray());
        if (!chain.Build(certificate))
        {
            throw Refuse(
                $"The certificate '{_options.TlsCertificatePath}' does not come from the authority '{_options.TlsAuthorityPath}': {Describe(chain)}.",
                "Peers:TlsCertificatePath, Peers:TlsAuthorityPath");
        }
        return new Files(own, authority);
    }

    private X509Certificate2Collection ReadAuthority()
    {
        X509Certificate2Collection authority = [];
        try
        {
            authority.ImportFromPemFile(_options.TlsAuthorityPath);
        }
        catch (CryptographicException e)
        {
            throw Refuse($"The authority '{_options.TlsAuthorityPath}' cannot be used: {e.Message}.", "Peers:TlsAuthorityPath");
        }
        return authority.Count > 0 ? authority
            : throw Refuse($"The file '{_options.TlsAuthorityPath}' contains no certificate.", "Peers:TlsAuthorityPath");
    }

    private static StartupException Refuse(string message, string settings) => new(ExitCode.InvalidConfiguration, $"{message} ({settings})");

    private sealed record Files(SslStreamCertificateContext Own, X509Certificate2Collection Authority);
}

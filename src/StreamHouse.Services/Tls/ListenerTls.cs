using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Starting;

namespace StreamHouse.Services.Tls;

/// <summary>The certificate of a listener, and the authorities whose certificates it accepts. Thread-safe.</summary>
internal sealed class ListenerTls
{
    /// <summary>The section of the port for other servers. Both ends use its files, so its certificate must come from its own authority.</summary>
    public const string PeersSection = "Peers";

    /// <summary>The reason for a handshake that failed before the other end showed a certificate.</summary>
    public const string NoHandshake = "it speaks no TLS, or does not trust this server's certificate";

    private readonly string _section;
    private readonly TlsFiles _files;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly LogThrottle _refusals;
    private readonly Lock _renewing = new();
    private readonly Lazy<SslStreamCertificateContext> _itself = new(CreateCertificateOfProcess);
    private volatile TlsCredentials _current;
    private string? _loggedFault;

    /// <param name="section">The section of the listener's settings.</param>
    /// <param name="files">The files. They include a certificate.</param>
    /// <param name="clock">Tells whether the certificate is valid.</param>
    /// <param name="log">The log.</param>
    /// <exception cref="StartupException">A file cannot be used, or the certificate is not valid now.</exception>
    public ListenerTls(string section, TlsFiles files, TimeProvider clock, ILogger log)
    {
        (_section, _files, _clock, _log, _refusals) = (section, files, clock, log, new LogThrottle(clock));
        try
        {
            _current = Checked(files.Read());
        }
        catch (InvalidDataException e)
        {
            string defaults = section == PeersSection ? "" : ", or the same without a section";
            throw new StartupException(
                ExitCode.InvalidConfiguration,
                $"{e.Message} ({section}:TlsCertificatePath, {section}:TlsKeyPath, {section}:TlsAuthorityPath{defaults})", e);
        }
    }

    /// <summary>Whether clients without a certificate can connect, although the listener has an authority.</summary>
    public bool IsCertificateOptional { get; init; }

    /// <summary>Called with the address and the reason when a certificate is refused. Set it before the listener starts.</summary>
    public Action<IPAddress, string>? OnRefused { get; set; }

    /// <summary>Whether only clients with a certificate can connect.</summary>
    public bool RequiresCertificate => _files.Authority.Length > 0 && !IsCertificateOptional;

    /// <summary>When the certificate in use expires, or an intermediate one of its chain if that is earlier.</summary>
    public DateTimeOffset Expiry
    {
        get
        {
            SslStreamCertificateContext own = _current.Own!;
            return own.IntermediateCertificates.Append(own.TargetCertificate).Min(c => c.NotAfter.ToUniversalTime());
        }
    }

    /// <summary>Uses changed files for new connections. If they cannot be used, it keeps the earlier ones and logs the reason once.</summary>
    public void Renew()
    {
        lock (_renewing)
        {
            try
            {
                TlsCredentials read = _files.Read(_current);
                if (read != _current)
                {
                    // If this fails, the next call tries again, because a certificate may become valid later.
                    _current = Checked(read);
                    _log.CertificateRenewed(_section, Expiry);
                }
                _loggedFault = null;
            }
            catch (Exception e)
            {
                // Catch everything: no content of a file may end a running server.
                if (e.Message != _loggedFault)
                {
                    _loggedFault = e.Message;
                    _log.CertificateUnusable(_section, e.Message);
                }
            }
        }
    }

    /// <summary>Creates the options for an accepted connection.</summary>
    /// <param name="onRefused">Called with the reason if the certificate of the other end is refused.</param>
    public SslServerAuthenticationOptions ForServer(Action<string> onRefused)
    {
        TlsCredentials current = _current;
        SslServerAuthenticationOptions options = new() { ServerCertificateContext = current.Own };
        if (current.CreatePolicy() is { } policy)
        {
            options.ClientCertificateRequired = true;
            options.CertificateChainPolicy = policy;
            options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) => (certificate is null && IsCertificateOptional)
                || (_itself.IsValueCreated && IsSame(certificate, _itself.Value)) || Accepts(chain, errors, onRefused);

            // A client that resumes a session does not send its chain again.
            options.AllowTlsResume = false;
        }
        return options;
    }

    /// <summary>
    /// Creates the options for a connection to another server. Its name is not checked, because every certificate of the authority belongs to a
    /// server of the fleet.
    /// </summary>
    public SslClientAuthenticationOptions ForPeer(string host, Action<string> onRefused)
    {
        SslClientAuthenticationOptions options = _current.ForClient(IPAddress.TryParse(host, out _) ? "" : host);
        options.RemoteCertificateValidationCallback =
            (_, _, chain, errors) => Accepts(chain, errors & ~SslPolicyErrors.RemoteCertificateNameMismatch, onRefused);
        return options;
    }

    /// <summary>
    /// Creates the options for a connection from this process to this listener. Each end accepts exactly the certificate that the other one has.
    /// </summary>
    public SslClientAuthenticationOptions ForItself()
    {
        SslClientAuthenticationOptions options = _current.ForClient("");
        options.ClientCertificateContext = RequiresCertificate ? _itself.Value : null;
        options.RemoteCertificateValidationCallback = (_, certificate, _, _) => IsSame(certificate, _current.Own!);
        return options;
    }

    /// <summary>Logs a refused connection, at most once a minute.</summary>
    public void LogRefusal(EndPoint? remote, string reason)
    {
        if (reason != NoHandshake && remote is IPEndPoint client)
        {
            OnRefused?.Invoke(client.Address, reason);
        }
        if (_refusals.TryEnter())
        {
            _log.HandshakeRefused(remote, _section, reason);
        }
    }

    private static bool IsSame(X509Certificate? shown, SslStreamCertificateContext known) =>
        shown is not null && shown.GetRawCertData().AsSpan().SequenceEqual(known.TargetCertificate.RawDataMemory.Span);

    // Only this process has its key.
    private static SslStreamCertificateContext CreateCertificateOfProcess()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 certificate = new CertificateRequest("CN=StreamHouse console", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        return TlsFiles.CreateContext(certificate, chain: null);
    }

    private static bool Accepts(X509Chain? chain, SslPolicyErrors errors, Action<string> onRefused)
    {
        if (errors != SslPolicyErrors.None)
        {
            onRefused(errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable)
                ? "it has shown no certificate" : $"its certificate is not valid here: {Describe(chain)}");
        }
        return errors == SslPolicyErrors.None;
    }

    private static string Describe(X509Chain? chain) =>
        string.Join(", ", (chain?.ChainStatus ?? []).Select(s => s.StatusInformation.Trim().TrimEnd('.')).Distinct());

    private TlsCredentials Checked(TlsCredentials read)
    {
        X509Certificate2 certificate = read.Own!.TargetCertificate;
        (DateTime from, DateTime until) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        DateTime now = _clock.GetUtcNow().UtcDateTime;
        if (now < from || now > until)
        {
            throw new InvalidDataException($"The certificate '{_files.Certificate}' is valid from {from:u} to {until:u}, not now. Renew it.");
        }
        if (CertificateFitness.FindFault(certificate, isClientToo: _section == PeersSection) is { } fault)
        {
            throw new InvalidDataException($"The certificate '{_files.Certificate}' {fault}.");
        }
        if (_section != PeersSection)
        {
            return read;
        }
        using X509Chain chain = new() { ChainPolicy = read.CreatePolicy()! };
        chain.ChainPolicy.ExtraStore.AddRange(read.Own.IntermediateCertificates.ToArray());
        return chain.Build(certificate) ? read : throw new InvalidDataException(
            $"The certificate '{_files.Certificate}' does not come from the authority '{_files.Authority}': {Describe(chain)}.");
    }
}

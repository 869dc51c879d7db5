using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Npgsql;
using StreamHouse.PlainText;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>
/// Checks a server's certificate as libpq does. Npgsql ignores the authority in the modes <c>allow</c>, <c>prefer</c> and <c>require</c>, does not
/// know <c>sslrootcert=system</c>, and does not say why it refuses a certificate.
/// </summary>
internal sealed class LibpqTls
{
    private const string SystemRoots = "system";

    private readonly SslMode _mode;
    private readonly string? _roots;
    private readonly bool _verifies;
    private readonly bool _sendsName;
    private readonly bool _sendsCertificate;
    private readonly SslProtocols _protocols;

    /// <exception cref="FormatException">A parameter is invalid.</exception>
    public LibpqTls(LibpqParameters parameters, Func<string, string?> environment)
    {
        bool isSystem = parameters["sslrootcert"] == SystemRoots;
        _mode = parameters["sslmode"]?.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant() switch
        {
            null => isSystem ? SslMode.VerifyFull : SslMode.Prefer,
            "DISABLE" => SslMode.Disable,
            "ALLOW" => SslMode.Allow,
            "PREFER" => SslMode.Prefer,
            "REQUIRE" => SslMode.Require,
            "VERIFYCA" => SslMode.VerifyCA,
            "VERIFYFULL" => SslMode.VerifyFull,
            _ => throw LibpqParameters.Invalid("sslmode", "Use disable, allow, prefer, require, verify-ca or verify-full."),
        };
        if (isSystem && _mode != SslMode.VerifyFull)
        {
            throw LibpqParameters.Invalid(
                "sslmode", "sslrootcert=system needs verify-full, because anyone can get a certificate of a public authority.");
        }
        string usual = Path.Combine(environment("HOME") ?? "/", ".postgresql", "root.crt");
        _roots = isSystem ? null : parameters["sslrootcert"] ?? (File.Exists(usual) ? usual : null);
        _verifies = _mode is SslMode.VerifyCA or SslMode.VerifyFull || File.Exists(_roots);
        _sendsName = parameters["sslsni"] != "0";
        _sendsCertificate = parameters["sslcertmode"] switch
        {
            null or "allow" => true,
            "disable" => false,
            _ => throw LibpqParameters.Invalid("sslcertmode", "StreamHouse supports allow and disable."),
        };
        _protocols = ReadProtocols(parameters);
    }

    /// <summary>The modes to give to the driver. The second is for a server that refuses the first.</summary>
    public IReadOnlyList<SslMode> Attempts => _mode switch
    {
        SslMode.Allow when _verifies => [SslMode.Disable, SslMode.Require],
        SslMode.Prefer when _verifies => [SslMode.Require, SslMode.Disable],
        SslMode.VerifyCA or SslMode.VerifyFull => [SslMode.Require],
        _ => [_mode],
    };

    /// <summary>Prepares the handshake with the server of this name.</summary>
    public void Configure(SslClientAuthenticationOptions handshake, string name)
    {
        handshake.TargetHost = _sendsName ? name : "";
        handshake.EnabledSslProtocols = _protocols;
        if (!_sendsCertificate)
        {
            (handshake.ClientCertificates, handshake.ClientCertificateContext) = (null, null);
        }
        if (_verifies)
        {
            handshake.CertificateChainPolicy = ReadPolicy();
            handshake.RemoteCertificateValidationCallback =
                (_, certificate, chain, errors) => Verify(certificate as X509Certificate2, chain, errors, name);
        }
    }

    // Throws instead of returning false, so that the cause reaches the log.
    private bool Verify(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, string name)
    {
        if (certificate is null || errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            throw new AuthenticationException(
                $"The server's certificate is not trusted by {_roots ?? "the system's authorities"} "
                + $"({string.Join(", ", chain?.ChainStatus.Select(status => status.Status) ?? [])}). Name its authority with sslrootcert.");
        }
        return _mode != SslMode.VerifyFull || certificate.MatchesHostname(name)
            ? true
            : throw new AuthenticationException($"The server's certificate is not for the host {name}. Correct the host, or use sslmode=verify-ca.");
    }

    private static string ReadRoots(string path)
    {
        try
        {
            return TextInput.ReadFile(path, isLenient: true);
        }
        catch (InvalidDataException e)
        {
            throw new IOException($"The file '{path}' cannot be read: {e.Message}", e);
        }
    }

    // Reads the file for each connection, so that a new authority needs no restart.
    private X509ChainPolicy ReadPolicy()
    {
        X509ChainPolicy policy = new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (_roots is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.ImportFromPem(ReadRoots(_roots));
            if (policy.CustomTrustStore.Count == 0)
            {
                policy.CustomTrustStore.Add(X509CertificateLoader.LoadCertificateFromFile(_roots));
            }
        }
        return policy;
    }

#pragma warning disable CA5398 // The operator has chosen the versions.
    private static SslProtocols ReadProtocols(LibpqParameters parameters) =>
        (Minor(parameters, "ssl_min_protocol_version") ?? 2, Minor(parameters, "ssl_max_protocol_version") ?? 3) switch
        {
            ( <= 2, 3) => SslProtocols.None,
            ( <= 2, 2) => SslProtocols.Tls12,
            (3, 3) => SslProtocols.Tls13,
            _ => throw LibpqParameters.Invalid("ssl_max_protocol_version", "It must be at least TLSv1.2, and at least the minimum."),
        };
#pragma warning restore CA5398

    private static int? Minor(LibpqParameters parameters, string name) => parameters[name]?.ToUpperInvariant() switch
    {
        null => null,
        "TLSV1" => 0,
        "TLSV1.1" => 1,
        "TLSV1.2" => 2,
        "TLSV1.3" => 3,
        _ => throw LibpqParameters.Invalid(name, "Use TLSv1.2 or TLSv1.3."),
    };
}

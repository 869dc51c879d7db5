using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.PlainText;

namespace StreamHouse.Rpc.Tls;

/// <summary>The PEM files of one end of TLS connections. Servers and clients read theirs in the same way. An empty path means no file.</summary>
/// <param name="Certificate">The file with this end's certificate, followed by its chain.</param>
/// <param name="Key">The file with the private key. Empty if the certificate's file contains it.</param>
/// <param name="Authority">The file with the authorities that issue the certificates of the other end.</param>
internal sealed record TlsFiles(string Certificate, string Key, string Authority)
{
    /// <summary>Whether no path is set.</summary>
    public bool IsEmpty => this is { Certificate: "", Key: "", Authority: "" };

    /// <summary>Reads the files. Returns <paramref name="known"/> if their contents have not changed.</summary>
    /// <exception cref="InvalidDataException">A file is missing, damaged or incomplete, or the key belongs to another certificate.</exception>
    public TlsCredentials Read(TlsCredentials? known = null)
    {
        if (Key.Length > 0 && Certificate.Length == 0)
        {
            throw new InvalidDataException($"The key '{Key}' needs its certificate.");
        }
        (string certificate, string key, string authority) = (ReadText(Certificate), ReadText(Key), ReadText(Authority));

        // Compare contents, because the timestamps of symbolic links do not change when Kubernetes renews a secret.
        string source = string.Join('\0', certificate, key, authority);
        return source == known?.Source ? known : new TlsCredentials(
            Certificate.Length == 0 ? null : ParseOwn(certificate, Key.Length > 0 ? key : certificate),
            Authority.Length == 0 ? null : ParseCertificates(Authority, authority),
            source);
    }

    /// <summary>Prepares a certificate for TLS whose key exists only in memory. Windows cannot use such a key until it is imported.</summary>
    public static SslStreamCertificateContext CreateContext(X509Certificate2 own, X509Certificate2Collection? chain) => SslStreamCertificateContext.Create(
        OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own, chain, offline: true);

    private static string ReadText(string path)
    {
        try
        {
            return path.Length == 0 ? "" : TextInput.ReadFile(path, isLenient: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new InvalidDataException($"The file '{path}' cannot be read: {e.Message}", e);
        }
    }

    private static X509Certificate2Collection ParseCertificates(string path, string text)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException e)
        {
            throw new InvalidDataException($"The file '{path}' cannot be used: {e.Message}", e);
        }

        // The parser skips a block that is cut off. A chain would silently lose its last certificate.
        if (certificates.Count != text.AsSpan().Count("-----BEGIN CERTIFICATE-"))
        {
            throw new InvalidDataException($"The file '{path}' contains an incomplete certificate.");
        }
        return certificates.Count > 0
            ? certificates
            : throw new InvalidDataException($"The file '{path}' contains no certificate in PEM format. If it is PEM, save it as UTF-8.");
    }

    private SslStreamCertificateContext ParseOwn(string certificate, string key)
    {
        X509Certificate2Collection chain = ParseCertificates(Certificate, certificate);
        try
        {
            return CreateContext(X509Certificate2.CreateFromPem(certificate, key), chain);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            string reason = key.Contains("ENCRYPTED", StringComparison.Ordinal)
                ? "the key has a password. Store it without one, readable by this program only." : e.Message;
            throw new InvalidDataException(
                $"The TLS certificate '{Certificate}' and its key '{(Key.Length > 0 ? Key : Certificate)}' cannot be used: {reason}", e);
        }
    }
}

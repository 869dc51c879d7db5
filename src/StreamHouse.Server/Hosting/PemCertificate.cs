using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Server.Hosting;

/// <summary>Reads the certificate of a listener from PEM files.</summary>
internal static class PemCertificate
{
    /// <summary>Reads a certificate with its chain and its private key.</summary>
    /// <param name="section">The section with the settings <c>TlsCertificatePath</c> and <c>TlsKeyPath</c>.</param>
    /// <param name="path">The file with the certificate, followed by its chain.</param>
    /// <param name="keyPath">The file with the key. Empty if the certificate's file contains it.</param>
    /// <exception cref="StartupException">A file is missing or damaged, or the key does not belong to the certificate.</exception>
    public static SslStreamCertificateContext Read(string section, string path, string keyPath)
    {
        string key = keyPath.Length > 0 ? keyPath : path;
        try
        {
            X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(path, key);
            X509Certificate2Collection chain = [];
            chain.ImportFromPemFile(path);
            return SslStreamCertificateContext.Create(certificate, chain, offline: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new StartupException(
                ExitCode.InvalidConfiguration,
                $"The TLS certificate '{path}' and its key '{key}' cannot be used: {Explain(key, e)} ({section}:TlsCertificatePath, {section}:TlsKeyPath)",
                e);
        }
    }

    private static string Explain(string key, Exception failure)
    {
        try
        {
            return failure is CryptographicException && File.ReadAllText(key).Contains("ENCRYPTED", StringComparison.Ordinal)
                ? "the key has a password. Store it without one, readable by the server only"
                : failure.Message;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Services.Tls;

/// <summary>Finds certificates that parse well, but that the other end of a connection would refuse.</summary>
internal static class CertificateFitness
{
    private const int RsaBitsMin = 2048;
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    // P-256, P-384 and P-521. Clients offer no other curves for signatures.
    private static readonly string[] Curves = ["1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    /// <summary>Returns the fault and its remedy, to follow the name of the certificate in a sentence. Null if there is none.</summary>
    /// <param name="certificate">The certificate of a listener.</param>
    /// <param name="isClientToo">Whether the server also shows it when it connects to another one.</param>
    public static string? FindFault(X509Certificate2 certificate, bool isClientToo)
    {
        if (!Allows(certificate, ServerAuth))
        {
            return "is not for servers. Add serverAuth to its extended key usage";
        }
        if (isClientToo && !Allows(certificate, ClientAuth))
        {
            return "is not for clients, but servers connect to each other with it. Add clientAuth to its extended key usage";
        }
        using RSA? rsa = certificate.GetRSAPublicKey();
        if (rsa is { KeySize: < RsaBitsMin })
        {
            return $"has an RSA key of {rsa.KeySize} bits, which clients refuse. Use at least {RsaBitsMin} bits";
        }
        using ECDsa? ec = certificate.GetECDsaPublicKey();
        return ec is null || Curves.Contains(ec.ExportParameters(includePrivateParameters: false).Curve.Oid?.Value)
            ? null : "has a key on a curve that clients refuse. Use P-256, P-384 or P-521";
    }

    // A certificate without the extension allows every usage.
    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(e => e.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == usage));
}

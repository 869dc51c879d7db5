using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Tests.Support;

/// <summary>A certificate authority that issues certificates as PEM files.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _certificate;
    private readonly string _folder;

    /// <param name="folder">Where the files are written.</param>
    /// <param name="name">The name of the authority's file, without its ending.</param>
    public TestAuthority(string folder, string name)
    {
        (_folder, Path) = (folder, System.IO.Path.Combine(folder, $"{name}.pem"));
        CertificateRequest request = new($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        _certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-1), DateTimeOffset.UtcNow.AddYears(1));
        File.WriteAllText(Path, _certificate.ExportCertificatePem());
    }

    /// <summary>The file with the authority's certificate.</summary>
    public string Path { get; }

    /// <summary>The URL of the authority's certificate that new certificates name. Null for none.</summary>
    public string? Url { get; set; }

    /// <summary>The address that new certificates name. No test listens at the default.</summary>
    public IPAddress Address { get; set; } = IPAddress.Broadcast;

    /// <summary>The host names that new certificates name.</summary>
    public List<string> Hosts { get; } = [];

    /// <summary>The only extended key usage of new certificates, as an OID. Null allows all.</summary>
    public string? Usage { get; set; }

    /// <summary>Creates the key of each new certificate.</summary>
    public Func<AsymmetricAlgorithm> CreateKey { get; set; } = static () => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>Issues a certificate.</summary>
    /// <param name="name">The name of its files, without their endings.</param>
    /// <param name="validFrom">When it becomes valid, relative to now.</param>
    /// <param name="validUntil">When it expires, relative to now.</param>
    /// <returns>The files with the certificate and its key.</returns>
    public (string Certificate, string Key) Issue(string name, TimeSpan? validFrom = null, TimeSpan? validUntil = null)
    {
        using AsymmetricAlgorithm key = CreateKey();
        CertificateRequest request = new(new X500DistinguishedName($"CN={name}"), new PublicKey(key), HashAlgorithmName.SHA256);
        if (Usage is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(Usage)], critical: false));
        }
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(Address);
        Hosts.ForEach(names.AddDnsName);
        request.CertificateExtensions.Add(names.Build());
        if (Url is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [Url]));
        }
        using X509Certificate2 certificate = request.Create(
            _certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(_key), DateTimeOffset.UtcNow + (validFrom ?? TimeSpan.FromDays(-1)),
            DateTimeOffset.UtcNow + (validUntil ?? TimeSpan.FromDays(1)), RandomNumberGenerator.GetBytes(8));
        (string, string) paths = (System.IO.Path.Combine(_folder, $"{name}.pem"), System.IO.Path.Combine(_folder, $"{name}.key"));
        File.WriteAllText(paths.Item1, certificate.ExportCertificatePem());
        File.WriteAllText(paths.Item2, key.ExportPkcs8PrivateKeyPem());
        return paths;
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }
}

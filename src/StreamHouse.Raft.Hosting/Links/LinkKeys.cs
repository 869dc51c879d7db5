using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>The keys that a server shares with its cluster, and a certificate that proves them (docs/internals/links.md). Thread-safe.</summary>
/// <remarks>The certificate has a key pair of its own, and a mark of each shared key. So two servers need only one key in common.</remarks>
internal sealed class LinkKeys
{
    public const int MarkBytes = HMACSHA256.HashSizeInBytes;

    private const string MarksOid = "2.25.190470351627894132864170325511986120731";

    private readonly byte[][] _keys;
    private readonly Lazy<SslStreamCertificateContext> _certificate;

    public LinkKeys(params byte[][] keys) => (_keys, _certificate, Proof) = (keys, new(CreateCertificate), Mark(keys, "hello"u8.ToArray()));

    /// <summary>Goes with each hello, because a certificate of an authority does not prove the keys.</summary>
    public byte[] Proof { get; }

    public SslStreamCertificateContext Certificate => _certificate.Value;

    /// <summary>Returns the marks of a certificate. Null if it has none.</summary>
    public static byte[]? MarksOf(X509Certificate2 certificate) => certificate.Extensions[MarksOid]?.RawData;

    public bool AcceptsProof(byte[] proof) => ShareMark(proof, Proof);

    public bool Accepts(X509Certificate2 certificate) =>
        ShareMark(MarksOf(certificate) ?? [], Mark(_keys, certificate.PublicKey.ExportSubjectPublicKeyInfo()));

    /// <summary>Whether these keys include all the others.</summary>
    public bool Include(LinkKeys others) => others.Proof.Chunk(MarkBytes).All(AcceptsProof);

    private static byte[] Mark(byte[][] keys, byte[] data) => [.. keys.SelectMany(key => HMACSHA256.HashData(key, data))];

    private static bool ShareMark(byte[] shown, byte[] expected) =>
        shown.Chunk(MarkBytes).Any(mark => expected.Chunk(MarkBytes).Any(own => CryptographicOperations.FixedTimeEquals(mark, own)));

    private SslStreamCertificateContext CreateCertificate()
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=StreamHouse server", pair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new(MarksOid, Mark(_keys, pair.ExportSubjectPublicKeyInfo()), critical: false));
        X509Certificate2 own = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));

        // Windows refuses a key that exists only in memory.
        own = OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own;

        // Without a trust of its own, the context would load all authorities of the system.
        return SslStreamCertificateContext.Create(own, null, offline: true, SslCertificateTrust.CreateForX509Collection(new(own)));
    }
}

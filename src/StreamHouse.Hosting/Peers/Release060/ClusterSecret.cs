using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>The fixed proof that 0.6.0 sends with each request to a peer port. Whoever has heard it once can repeat it.</summary>
internal static class ClusterSecret
{
    public const string Header = "streamhouse-cluster-secret";

    public static string ProofOf(string secret) => Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "cluster"u8));

    public static bool IsIn(HttpRequest request, string proof) => CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(request.Headers[Header].ToString().AsSpan()), MemoryMarshal.AsBytes(proof.AsSpan()));
}

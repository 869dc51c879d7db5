using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Services.Security.Users;

/// <summary>A random key that the servers of a cluster share through their metadata. The first server that needs it creates it.</summary>
/// <param name="Key">The key.</param>
/// <param name="HasLogins">Whether a server of the cluster has ever started with logins.</param>
internal sealed record ClusterSecret(byte[] Key, bool HasLogins)
{
    public static ClusterSecret Create() => new(RandomNumberGenerator.GetBytes(32), HasLogins: false);

    /// <summary>Derives 32 bytes for one purpose. They tell nothing about those of other purposes.</summary>
    public byte[] Derive(string purpose) => HMACSHA256.HashData(Key, Encoding.UTF8.GetBytes(purpose));
}

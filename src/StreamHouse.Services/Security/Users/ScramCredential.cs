using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Services.Security.Users;

/// <summary>What the server stores of a password (RFC 5802). It is enough to check a login, but not to log in.</summary>
/// <param name="Mechanism">The hash function.</param>
/// <param name="Iterations">The iterations of PBKDF2.</param>
/// <param name="Salt">The salt.</param>
/// <param name="StoredKey">Checks the client's proof.</param>
/// <param name="ServerKey">Proves to the client that the server has its credential.</param>
internal sealed record ScramCredential(ScramMechanism Mechanism, int Iterations, byte[] Salt, byte[] StoredKey, byte[] ServerKey)
{
    /// <summary>Kafka's minimum and default.</summary>
    public const int IterationsMin = 4096;

    /// <summary>Kafka's maximum.</summary>
    public const int IterationsMax = 16384;

    private const int SaltBytes = 24;

    /// <summary>Derives a credential from a password, with a new salt.</summary>
    public static ScramCredential FromPassword(ScramMechanism mechanism, string password) =>
        Derive(mechanism, IterationsMin, RandomNumberGenerator.GetBytes(SaltBytes), password);

    /// <summary>Derives a credential from a password that the client has salted itself.</summary>
    public static ScramCredential FromSalted(ScramMechanism mechanism, int iterations, byte[] salt, byte[] salted) => new(
        mechanism, iterations, salt,
        CryptographicOperations.HashData(mechanism.Hash(), CryptographicOperations.HmacData(mechanism.Hash(), salted, "Client Key"u8)),
        CryptographicOperations.HmacData(mechanism.Hash(), salted, "Server Key"u8));

    /// <summary>
    /// Creates a credential for a user who does not exist. No password matches it. Its salt is the same on every server and in every attempt, so a
    /// client cannot tell it from a real one.
    /// </summary>
    /// <param name="mechanism">The mechanism.</param>
    /// <param name="user">The name.</param>
    /// <param name="secret">The cluster's secret.</param>
    /// <param name="real">The real credentials of the mechanism. Kafka's clients choose iterations and salts, so the decoy imitates one.</param>
    public static ScramCredential Decoy(ScramMechanism mechanism, string user, ClusterSecret secret, IReadOnlyList<ScramCredential> real)
    {
        byte[] seed = secret.Derive($"salt {mechanism} {user}");
        ScramCredential? model = real.Count == 0 ? null : real[(int)(BitConverter.ToUInt32(seed) % real.Count)];
        byte[] salt = HKDF.Expand(HashAlgorithmName.SHA256, seed, Math.Clamp(model?.Salt.Length ?? SaltBytes, 1, 4096));

        // The salts of Kafka's Java client are text.
        salt = model?.Salt.All(b => char.IsAsciiLetterOrDigit((char)b)) == true
            ? Array.ConvertAll(salt, b => "0123456789abcdefghijklmnopqrstuvwxyz"u8[b % 36]) : salt;
        return new(mechanism, model?.Iterations ?? IterationsMin, salt, new byte[mechanism.KeyBytes()], new byte[mechanism.KeyBytes()]);
    }

    /// <summary>Whether a password is the one behind the credential. Takes about two milliseconds.</summary>
    public bool Accepts(string password) => HasSameKey(Derive(Mechanism, Iterations, Salt, password));

    public bool HasSameKey(ScramCredential? other) => other is not null && CryptographicOperations.FixedTimeEquals(StoredKey, other.StoredKey);

    public override string ToString() => $"{Mechanism.SaslName()} with {Iterations} iterations";

    private static ScramCredential Derive(ScramMechanism mechanism, int iterations, byte[] salt, string password) => FromSalted(
        mechanism, iterations, salt,
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, mechanism.Hash(), mechanism.KeyBytes()));
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Links.Logins;

/// <summary>The client's side of one SCRAM login (RFC 5802). Like Kafka, it does not normalize the password.</summary>
internal sealed class ScramClient(HashAlgorithmName hash, string user, string nonce)
{
    // Fewer iterations would make the proof easy to crack. Many more would let a source occupy a processor. Kafka allows up to 16,384.
    private const int IterationsMin = 4096, IterationsMax = 65_536;

    private readonly string _firstBare =
        $"n={user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal)},r={nonce}";

    private byte[]? _serverSignature;

    public string First => "n,," + _firstBare;

    /// <summary>Answers the server's first message with the proof.</summary>
    /// <exception cref="FormatException">The message is invalid. The exception does not quote it.</exception>
    public string Prove(string serverFirst, string password)
    {
        if (serverFirst.Split(',') is not [['r', '=', .. var bothNonces], ['s', '=', .. var saltText], ['i', '=', .. var count], ..]
            || !bothNonces.StartsWith(nonce, StringComparison.Ordinal) || bothNonces.Length == nonce.Length
            || Decode(saltText) is not { Length: > 0 } salt)
        {
            throw new FormatException("Its SCRAM challenge is malformed, or belongs to another login.");
        }
        if (!int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
            || iterations is < IterationsMin or > IterationsMax)
        {
            throw new FormatException($"Its SCRAM challenge must ask for {IterationsMin} to {IterationsMax} iterations.");
        }
        int keyBytes = hash == HashAlgorithmName.SHA256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, hash, keyBytes);
        string final = $"c=biws,r={bothNonces}";
        byte[] signed = Encoding.UTF8.GetBytes($"{_firstBare},{serverFirst},{final}");
        byte[] clientKey = Sign(salted, "Client Key"u8);
        byte[] signature = Sign(CryptographicOperations.HashData(hash, clientKey), signed);
        _serverSignature = Sign(Sign(salted, "Server Key"u8), signed);
        return $"{final},p={Convert.ToBase64String([.. clientKey.Zip(signature, static (key, mask) => (byte)(key ^ mask))])}";
    }

    /// <summary>Whether the server's last message proves that it knows the user's key.</summary>
    public bool Verify(string serverFinal) => _serverSignature is not null && serverFinal.Split(',')[0] is ['v', '=', .. var text]
        && CryptographicOperations.FixedTimeEquals(Decode(text), _serverSignature);

    private static byte[]? Decode(string base64)
    {
        byte[] bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out int length) ? bytes[..length] : null;
    }

    private byte[] Sign(byte[] key, ReadOnlySpan<byte> text) => CryptographicOperations.HmacData(hash, key, text);
}

using System.Security.Cryptography;
using System.Text;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Security;

/// <summary>The client's side of SASL, written apart from the server's.</summary>
internal static class SaslClient
{
    /// <summary>Logs in.</summary>
    /// <param name="client">The connection.</param>
    /// <param name="user">The user. Ignored for a token.</param>
    /// <param name="secret">The password or the token.</param>
    /// <param name="mechanism">The mechanism.</param>
    /// <returns>The server's last response.</returns>
    public static async Task<SaslAuthenticateResponse> LogInAsync(this RawClient client, string user, string secret, string mechanism = "PLAIN")
    {
        (await client.ShakeHandsAsync(mechanism)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        if (!mechanism.StartsWith("SCRAM", StringComparison.Ordinal))
        {
            return await client.AuthenticateAsync(mechanism == "PLAIN" ? $"\0{user}\0{secret}" : $"n,,\u0001auth=Bearer {secret}\u0001\u0001");
        }
        string first = $"n={user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal)},r={Guid.NewGuid():N}";
        SaslAuthenticateResponse challenge = await client.AuthenticateAsync($"n,,{first}");
        return challenge.ErrorCode != KafkaErrorCode.None
            ? challenge : await client.AuthenticateAsync(Prove(mechanism, first, Encoding.UTF8.GetString(challenge.AuthBytes), secret));
    }

    public static Task<SaslHandshakeResponse> ShakeHandsAsync(this RawClient client, string mechanism, short version = 1) =>
        client.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = mechanism }, version);

    public static Task<SaslAuthenticateResponse> AuthenticateAsync(this RawClient client, string message) =>
        client.CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(new() { AuthBytes = Encoding.UTF8.GetBytes(message) }, 2);

    /// <summary>Returns the client's last message of SCRAM.</summary>
    public static string Prove(string mechanism, string clientFirstBare, string serverFirst, string password)
    {
        (HashAlgorithmName hash, int bytes) = mechanism == "SCRAM-SHA-256" ? (HashAlgorithmName.SHA256, 32) : (HashAlgorithmName.SHA512, 64);
        string[] parts = Array.ConvertAll(serverFirst.Split(','), part => part[2..]);
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(password, Convert.FromBase64String(parts[1]), int.Parse(parts[2], null), hash, bytes);
        byte[] key = CryptographicOperations.HmacData(hash, salted, "Client Key"u8);
        string signed = $"c=biws,r={parts[0]}";
        byte[] signature = CryptographicOperations.HmacData(
            hash, CryptographicOperations.HashData(hash, key), Encoding.UTF8.GetBytes($"{clientFirstBare},{serverFirst},{signed}"));
        return $"{signed},p={Convert.ToBase64String([.. key.Zip(signature, (a, b) => (byte)(a ^ b))])}";
    }
}

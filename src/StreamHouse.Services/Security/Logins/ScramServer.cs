using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Logins;

/// <summary>The server's side of one SCRAM exchange (RFC 5802), without channel binding.</summary>
internal sealed partial class ScramServer
{
    private readonly string _header;
    private readonly string _clientFirst;
    private readonly string _clientNonce;
    private readonly string _nonce;

    private ScramServer(Match first, string user, ScramCredential credential, string serverNonce)
    {
        (User, Credential) = (user, credential);
        (_header, _clientFirst, _clientNonce) = (first.Groups["header"].Value, first.Groups["bare"].Value, first.Groups["nonce"].Value);
        _nonce = _clientNonce + serverNonce;
        ServerFirst = string.Create(
            CultureInfo.InvariantCulture, $"r={_nonce},s={Convert.ToBase64String(credential.Salt)},i={credential.Iterations}");
    }

    public string User { get; }

    public ScramCredential Credential { get; }

    /// <summary>The answer to the client's first message.</summary>
    public string ServerFirst { get; }

    /// <summary>Reads the client's first message.</summary>
    /// <param name="clientFirst">The message.</param>
    /// <param name="find">Returns the credential of a user.</param>
    /// <param name="serverNonce">Random text. It makes a recorded login useless.</param>
    /// <returns>Null if the message is malformed, or asks to act as another user.</returns>
    public static ScramServer? Begin(string clientFirst, Func<string, ScramCredential> find, string serverNonce)
    {
        Match first = FirstMessage().Match(clientFirst);
        if (!first.Success || (first.Groups["as"].Success && first.Groups["as"].Value != first.Groups["user"].Value))
        {
            return null;
        }
        string user = first.Groups["user"].Value.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        return new ScramServer(first, user, find(user), serverNonce);
    }

    /// <summary>Checks the client's proof.</summary>
    /// <returns>The server's last message. Null if the client's is malformed, or its proof is wrong.</returns>
    public string? Finish(string clientFinal)
    {
        Match final = FinalMessage().Match(clientFinal);
        byte[] proof = new byte[Credential.StoredKey.Length];
        string nonce = final.Groups["nonce"].Value;

        // librdkafka before 2.6.1 repeats its own nonce in front of the whole one.
        if (!final.Success || (nonce != _nonce && nonce != _clientNonce + _nonce)
            || final.Groups["binding"].Value != Convert.ToBase64String(Encoding.UTF8.GetBytes(_header))
            || !Convert.TryFromBase64String(final.Groups["proof"].Value, proof, out int length) || length != proof.Length)
        {
            return null;
        }
        HashAlgorithmName hash = Credential.Mechanism.Hash();
        byte[] transcript = Encoding.UTF8.GetBytes($"{_clientFirst},{ServerFirst},{final.Groups["signed"].Value}");
        byte[] clientKey = [.. CryptographicOperations.HmacData(hash, Credential.StoredKey, transcript).Zip(proof, static (a, b) => (byte)(a ^ b))];
        return CryptographicOperations.FixedTimeEquals(CryptographicOperations.HashData(hash, clientKey), Credential.StoredKey)
            ? $"v={Convert.ToBase64String(CryptographicOperations.HmacData(hash, Credential.ServerKey, transcript))}"
            : null;
    }

    [GeneratedRegex(
        @"\A(?<header>[ny],(?:a=(?<as>[^,]+))?,)"
        + @"(?<bare>n=(?<user>(?>(?:[^,=\0]|=2C|=3D)+)),r=(?<nonce>[\x21-\x2B\x2D-\x7E]+)(?>(?:,[a-zA-Z]+=[^,]*)*))\z")]
    private static partial Regex FirstMessage();

    [GeneratedRegex(@"\A(?<signed>c=(?<binding>[^,]*),r=(?<nonce>[^,]*)(?:,[a-zA-Z]+=[^,]*)*),p=(?<proof>[^,]*)\z")]
    private static partial Regex FinalMessage();
}

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace StreamHouse.Tests.Security;

/// <summary>Issues tokens, without the library that checks them.</summary>
internal sealed class TestIssuer(string keyId = "key-1") : IDisposable
{
    public const string Name = "https://issuer.example";
    public const string Audience = "streamhouse";

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>The JWKS document.</summary>
    public string Keys
    {
        get
        {
            ECPoint point = _key.ExportParameters(includePrivateParameters: false).Q;
            return $$"""
                {"keys":[{"kty":"EC","crv":"P-256","kid":"{{keyId}}",
                "x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}]}
                """;
        }
    }

    public static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    /// <summary>Issues a token that is valid for an hour, unless <paramref name="change"/> changes its claims.</summary>
    public string Issue(string user, Action<JsonObject>? change = null)
    {
        JsonObject claims =
            new() { ["iss"] = Name, ["aud"] = Audience, ["sub"] = user, ["exp"] = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds() };
        change?.Invoke(claims);
        string signed = $"{Encode($$"""{"alg":"ES256","kid":"{{keyId}}"}""")}.{Encode(claims.ToJsonString())}";
        return $"{signed}.{Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }

    public void Dispose() => _key.Dispose();
}

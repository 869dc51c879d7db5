using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using StreamHouse.Contracts;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Logins;

/// <summary>Checks JSON Web Tokens. Thread-safe.</summary>
internal sealed class TokenChecker(SecurityOptions options, SigningKeys keys, TimeProvider clock)
{
    // The issuer's clock may be ahead of ours. Expiry gets no such allowance, because clients renew their tokens early.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    // Without HMAC, a public key cannot be misused as a shared secret.
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new() { MaximumTokenSizeInBytes = 64 * 1024 };
    private readonly HashSet<string> _audiences =
    [
        .. options.TokenAudience.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Append(options.TokenAudience)
            .Select(WithoutLastSlash),
    ];

    /// <summary>Checks a token.</summary>
    /// <returns>The login, or null and the reason. The reason never quotes the token.</returns>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: the server has no keys yet.</exception>
    public async ValueTask<(Login? Login, string Reason)> CheckAsync(string token, CancellationToken ct)
    {
        TokenValidationResult result = await ValidateAsync(token);
        if (result.Exception is SecurityTokenSignatureKeyNotFoundException)
        {
            // The issuer may have a new key.
            if (await keys.RefreshAsync().WaitAsync(ct) is not null && keys.Current.Count == 0)
            {
                throw new BrokerException(BrokerErrorCode.Overloaded, "The server cannot read the keys for tokens at the moment. Try again later.");
            }
            result = await ValidateAsync(token);
        }
        return result.Exception switch
        {
            null => Read((JsonWebToken)result.SecurityToken),
            SecurityTokenInvalidIssuerException => (null, "The token is from another issuer."),
            SecurityTokenInvalidAudienceException => (null, "The token is for another audience."),
            SecurityTokenInvalidSignatureException => (null, "The token is not signed by a key that the server trusts."),
            _ => (null, "The token is not a valid JWT."),
        };
    }

    private Task<TokenValidationResult> ValidateAsync(string token) => _handler.ValidateTokenAsync(token, new TokenValidationParameters
    {
        IssuerSigningKeys = keys.Current,
        ValidAlgorithms = Algorithms,
        ValidIssuer = options.TokenIssuer,
        AudienceValidator = (audiences, signed, _) => IsForThisServer([.. audiences], (JsonWebToken)signed),

        // The method Read checks the lifetime instead, because it uses the server's clock.
        ValidateLifetime = false,
    });

    private static string WithoutLastSlash(string audience) => audience.EndsWith('/') ? audience[..^1] : audience;

    // Access tokens of Amazon Cognito name their app client instead of an audience.
    private bool IsForThisServer(string[] audiences, JsonWebToken token) => audiences.Length > 0
        ? audiences.Any(audience => audience.Length > 0 && _audiences.Contains(WithoutLastSlash(audience)))
        : token.TryGetPayloadValue("client_id", out object? client) && client is string id && _audiences.Contains(id);

    private (Login? Login, string Reason) Read(JsonWebToken token)
    {
        DateTime now = clock.GetUtcNow().UtcDateTime;
        return token.ValidTo == DateTime.MinValue ? (null, "The token has no expiry (exp).")
            : token.ValidTo <= now ? (null, "The token has expired.")
            : token.ValidFrom > now + ClockSkew || token.IssuedAt > now + ClockSkew ? (null, "The token is not valid yet.")
            : !token.TryGetClaim(options.TokenUserClaim, out System.Security.Claims.Claim? claim)
                || claim.ValueType != System.Security.Claims.ClaimValueTypes.String || User.FindProblem(claim.Value) is not null
                ? (null, $"The token's claim '{options.TokenUserClaim}' is not a valid user name.")
            : (new Login(claim.Value, LoginMethod.Token, new DateTimeOffset(token.ValidTo, TimeSpan.Zero)), "");
    }
}

using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Settings;
using StreamHouse.PlainText;

namespace StreamHouse.Links.Logins;

/// <summary>Logs one connection in, and again before its session ends (KIP-368).</summary>
internal sealed class SaslLogin(SourceConnection connection, SourceOptions options, LinkTokens? tokens)
{
    // Brokers refuse a second renewal within a second.
    private static readonly TimeSpan RenewalPauseMin = TimeSpan.FromMilliseconds(1100);

    private long _begunAt;
    private long _endedAt;
    private long _lifetimeMs;
    private string _advice = "";

    /// <summary>Whether the source has refused the user, the password or the token.</summary>
    public bool WasRefused { get; private set; }

    /// <summary>Whether the source has refused only because it gets too many new connections.</summary>
    public bool WasThrottled { get; private set; }

    private SourceAddress Address => connection.Channel.Address;

    /// <summary>Logs in. A failure closes the connection.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            _begunAt = Stopwatch.GetTimestamp();
            await (tokens is null ? SendPasswordAsync(ct) : SendTokenAsync(tokens, ct));
            _endedAt = Stopwatch.GetTimestamp();
            connection.RenewLogin = _lifetimeMs > 0 ? RenewAsync : null;
        }
        catch (Exception e)
        {
            connection.Dispose();
            if (e is InvalidDataException or FormatException)
            {
                throw e is FormatException ? connection.Channel.Nonsense(e.Message) : new LinkException($"The link has no password. {e.Message}");
            }
            throw;
        }
    }

    // A broker checks the session when a request arrives. It takes a new login also after the session's end.
    private async Task RenewAsync(CancellationToken ct)
    {
        if (Stopwatch.GetElapsedTime(_begunAt).TotalMilliseconds < _lifetimeMs / 2)
        {
            return;
        }
        if (RenewalPauseMin - Stopwatch.GetElapsedTime(_endedAt) is { Ticks: > 0 } pause)
        {
            await Task.Delay(pause, ct);
        }
        try
        {
            await RunAsync(ct);
        }
        catch (LinkException) when (WasRefused || WasThrottled)
        {
            // A connection cannot change its user, and MSK takes each session of a role for another user. A new connection can log in.
            connection.Channel.WasCut = true;
            throw;
        }
    }

    private async Task SendPasswordAsync(CancellationToken ct)
    {
        string password = options.ReadPassword();
        connection.Secret = password;
        _advice = SecretText.Doubt(password) ?? "Check the link's user and password.";
        await ShakeHandsAsync(options.MechanismInForce, ct);
        await (options.MechanismInForce == SourceOptions.Plain ? StepAsync($"\0{options.User}\0{password}", ct) : ScramAsync(password, ct));
    }

    // See RFC 7628. Kafka refuses a token with a challenge, and fails the login only in the next step.
    private async Task SendTokenAsync(LinkTokens source, CancellationToken ct)
    {
        string token = await source.GetAsync(ct);
        connection.Secret = token;
        _advice = options.MechanismInForce == SourceOptions.Iam
            ? "Check the link's region, this machine's clock, and that its identity at AWS may do kafka-cluster:Connect."
            : "Check the issuer, the audience and the expiry of the link's token.";
        await ShakeHandsAsync(SourceOptions.OAuth, ct);
        try
        {
            string message = string.Join('\u0001', ["n,,", $"auth=Bearer {token}", .. options.ListExtensions(), "", ""]);
            if (await StepAsync(message, ct) != "")
            {
                await StepAsync("\u0001", ct);
                throw connection.Channel.Nonsense("It has neither accepted nor refused the token.");
            }
        }
        catch (LinkException) when (WasRefused)
        {
            source.Forget(token);
            throw;
        }
    }

    private async Task ShakeHandsAsync(string mechanism, CancellationToken ct)
    {
        SaslHandshakeResponse response = await connection.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = mechanism }, ct);
        if (response.ErrorCode != KafkaErrorCode.None)
        {
            throw response.ErrorCode switch
            {
                KafkaErrorCode.UnsupportedSaslMechanism =>
                    new LinkException(
                        $"{Address} does not offer {mechanism}. It offers: {connection.Quote(string.Join(", ", response.Mechanisms))}."),
                KafkaErrorCode.IllegalSaslState => new LinkException($"{Address} expects no login. Remove the link's login, or choose another port."),
                _ => connection.Refusal(response.ErrorCode),
            };
        }
    }

    private async Task ScramAsync(string password, CancellationToken ct)
    {
        HashAlgorithmName hash = options.MechanismInForce == SourceOptions.Scram256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;
        ScramClient scram = new(hash, options.User, RandomNumberGenerator.GetHexString(32, lowercase: true));
        string challenge = await StepAsync(scram.First, ct);
        if (!scram.Verify(await StepAsync(scram.Prove(challenge, password), ct)))
        {
            throw new LinkException($"{Address} did not prove that it knows the link's user. It may not be the source.");
        }
    }

    // The source's message is left out, because it may repeat the login.
    private async Task<string> StepAsync(string message, CancellationToken ct)
    {
        connection.Channel.Hint = " It did not finish the login.";
        SaslAuthenticateResponse response =
            await connection.CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(new() { AuthBytes = Encoding.UTF8.GetBytes(message) }, ct);

        // Amazon MSK reports its limit with the code of a wrong login.
        bool hasFailed = response.ErrorCode == KafkaErrorCode.SaslAuthenticationFailed;
        WasThrottled = hasFailed && response.ErrorMessage?.Contains("Too many connects", StringComparison.OrdinalIgnoreCase) == true;
        WasRefused = hasFailed && !WasThrottled;
        if (WasThrottled)
        {
            throw new LinkException($"{Address} gets more new connections each second than it takes. The link tries again in a moment.");
        }
        _lifetimeMs = response.SessionLifetimeMs;
        return response.ErrorCode == KafkaErrorCode.None ? Encoding.UTF8.GetString(response.AuthBytes)
            : throw (WasRefused ? new LinkException($"{Address} refused the login. {_advice}")
                : connection.Refusal(response.ErrorCode));
    }
}

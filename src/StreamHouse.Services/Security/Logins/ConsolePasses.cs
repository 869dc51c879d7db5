using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Logins;

/// <summary>
/// A pass is a login and a browser's address, signed with the cluster's secret. The web console sends it with its gRPC calls in place of a token. So
/// every server sees the person and not the console, and the console keeps no password. Thread-safe.
/// </summary>
internal sealed class ConsolePasses(RuleKeeper rules, TimeProvider clock)
{
    private const string Prefix = "console.";

    // A unified server without logins stores no secret. No other server has to read its passes.
    private readonly ClusterSecret _ownSecret = ClusterSecret.Create();

    /// <summary>The secret from which the console's keys are derived.</summary>
    public ClusterSecret Secret => rules.Current.Secret ?? _ownSecret;

    /// <summary>Returns the pass in a header <c>Authorization</c>, or null if it has none.</summary>
    public static string? FindIn(string header) =>
        header.StartsWith("Bearer " + Prefix, StringComparison.Ordinal) ? header["Bearer ".Length..] : null;

    public string Issue(Login login, IPAddress address)
    {
        PassContent content = new(
            login.User, login.Method, login.UserId, login.Credential?.Mechanism, Fingerprint(login.Credential), login.Expiry, login.IsReadOnly,
            address.ToString(), login.Alias, login.Began);
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(content, PassJson.Default.PassContent);
        return Prefix + Base64Url.EncodeToString([.. Sign(json), .. json]);
    }

    /// <summary>Returns what a pass stands for. Null if it is forged or has expired, or if its password is no longer the user's.</summary>
    public (Login Login, IPAddress Address)? Read(string pass)
    {
        if (!pass.StartsWith(Prefix, StringComparison.Ordinal) || !Base64Url.IsValid(pass.AsSpan(Prefix.Length), out int length)
            || length <= HMACSHA256.HashSizeInBytes)
        {
            return null;
        }
        ReadOnlySpan<byte> bytes = Base64Url.DecodeFromChars(pass.AsSpan(Prefix.Length));
        ReadOnlySpan<byte> json = bytes[HMACSHA256.HashSizeInBytes..];
        if (!CryptographicOperations.FixedTimeEquals(bytes[..HMACSHA256.HashSizeInBytes], Sign(json)))
        {
            return null;
        }
        PassContent content = JsonSerializer.Deserialize(json, PassJson.Default.PassContent)!;
        ScramCredential? credential = content.Mechanism is { } kind ? rules.Current.Users.GetValueOrDefault(content.User)?.Find(kind) : null;
        Login login = new(content.User, content.Method, content.Expiry, credential)
        {
            UserId = content.UserId, IsReadOnly = content.IsReadOnly, Alias = content.Alias,
            // The passes of older versions have no beginning. Their expiry tells them apart.
            Began = content.Began ?? content.Expiry?.AddDays(-30),
        };
        return content.Expiry <= clock.GetUtcNow() || content.Fingerprint != Fingerprint(credential) || login.IsLoggedOut(rules.Current)
            ? null : (login, IPAddress.Parse(content.Address));
    }

    /// <summary>Ends the login of a pass on all servers, also for its open tabs and for copies of its cookie.</summary>
    /// <exception cref="Contracts.BrokerException">The metadata did not respond.</exception>
    public Task EndAsync(string pass) =>
        Read(pass)?.Login is not { Began: { } began, Expiry: { } expiry } login ? Task.CompletedTask : rules.ChangeAsync(
        (before, changes) =>
        {
            // The hour allows for servers whose clocks are behind.
            foreach (Logouts expired in before.Logouts.Values.Where(logouts => logouts.Expiry < clock.GetUtcNow().AddHours(-1)))
            {
                changes.Remove(expired);
            }
            changes.Put((before.Logouts.GetValueOrDefault(login.User) ?? new Logouts(login.User, [], null, expiry)).With(began, expiry));
        },
        CancellationToken.None);

    private byte[] Sign(ReadOnlySpan<byte> json) => HMACSHA256.HashData(Secret.Derive("console passes"), json);

    // Keyed, so that a pass does not help to guess the password.
    private string? Fingerprint(ScramCredential? credential) =>
        credential is null ? null : Convert.ToBase64String(HMACSHA256.HashData(Secret.Derive("console passwords"), credential.StoredKey));
}

/// <summary>The signed part of a pass.</summary>
internal sealed record PassContent(
    string User, LoginMethod Method, Guid? UserId, ScramMechanism? Mechanism, string? Fingerprint, DateTimeOffset? Expiry, bool IsReadOnly,
    string Address, string? Alias = null, DateTimeOffset? Began = null);

/// <summary>The form of a pass.</summary>
[JsonSerializable(typeof(PassContent))]
internal sealed partial class PassJson : JsonSerializerContext;

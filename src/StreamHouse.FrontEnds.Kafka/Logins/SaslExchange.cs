using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.FrontEnds.Kafka.Logins;

/// <summary>The server's side of one SASL login.</summary>
internal sealed partial class SaslExchange(string mechanism, Authenticator logins)
{
    private ScramServer? _scram;

    public string Mechanism => mechanism;

    /// <summary>Takes the client's next message.</summary>
    /// <returns>The server's message, and the login if the exchange is complete.</returns>
    /// <exception cref="BrokerException">See <see cref="Authenticator"/>.</exception>
    public async ValueTask<(string Answer, Login? Login)> NextAsync(byte[] message, Origin origin, CancellationToken ct)
    {
        string text = Utf8.IsValid(message) ? Encoding.UTF8.GetString(message) : "";
        return mechanism switch
        {
            SaslMechanisms.Plain => ("", await PlainAsync(text, origin, ct)),
            SaslMechanisms.OAuthBearer => ("", await BearerAsync(text, origin, ct)),
            _ => await ScramAsync(text, origin, ct),
        };
    }

    // RFC 4616. The first part names a user to act as. Nobody may act as another.
    private async ValueTask<Login> PlainAsync(string message, Origin origin, CancellationToken ct) =>
        message.Split('\0', 4) is [{ } actAs, { Length: > 0 } user, { Length: > 0 } password] && (actAs.Length == 0 || actAs == user)
            ? await logins.LogInWithPasswordAsync(origin, user, password, ct)
            : throw await RefuseMalformedAsync(origin, LoginMethod.Password);

    // RFC 7628. Extensions are ignored.
    private async ValueTask<Login> BearerAsync(string message, Origin origin, CancellationToken ct)
    {
        Match parsed = BearerMessage().Match(message);
        if (!parsed.Success)
        {
            throw await RefuseMalformedAsync(origin, LoginMethod.Token);
        }
        Login login = await logins.LogInWithTokenAsync(origin, parsed.Groups["token"].Value, ct);
        return parsed.Groups["as"].Value is var actAs && (actAs.Length == 0 || actAs == login.User)
            ? login : throw await logins.RefuseAsync(origin, LoginMethod.Token, "The token belongs to another user than the message names.");
    }

    private async ValueTask<(string Answer, Login? Login)> ScramAsync(string message, Origin origin, CancellationToken ct)
    {
        if (_scram is null)
        {
            ScramMechanism hash = Enum.GetValues<ScramMechanism>().Single(m => m.SaslName() == mechanism);
            _scram = ScramServer.Begin(message, user => logins.FindCredential(user, hash), RandomNumberGenerator.GetHexString(32, lowercase: true))
                ?? throw await RefuseMalformedAsync(origin, LoginMethod.Password);
            return (_scram.ServerFirst, null);
        }
        string? final = null;
        Login login = await logins.LogInWithProofAsync(
            origin, _scram.User, _scram.Credential, () => (final = _scram.Finish(message)) is not null, ct);
        return (final!, login);
    }

    private ValueTask<BrokerException> RefuseMalformedAsync(Origin origin, LoginMethod method) =>
        logins.RefuseAsync(origin, method, $"The message is not valid for {mechanism}.");

    // The spaces are atomic. Otherwise a message with thousands of them would take seconds.
    [GeneratedRegex(
        @"\An,(?:a=(?<as>[^,\x01]*))?,\x01(?>(?:[A-Za-z]+=[^\x01]*\x01)*?auth=)(?i:Bearer)(?> +)(?<token>[^\x01]+)\x01(?:[^\x01]+\x01)*\x01\z")]
    private static partial Regex BearerMessage();
}

using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.PlainText;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Logins;

/// <summary>Checks the logins of all front ends, and records them. Thread-safe.</summary>
/// <remarks>
/// A refusal is a <see cref="BrokerException"/>. Its code is <see cref="BrokerErrorCode.Unauthenticated"/>, or
/// <see cref="BrokerErrorCode.Overloaded"/> if the login was not checked.
/// </remarks>
internal sealed class Authenticator : IDisposable
{
    private const string WrongPassword = "The user name or the password is wrong.";
    private const string NoUsers = "The server has no users, as after a restore without them. Start it once with --create-admin.";

    // Every refusal takes this long, so its duration does not tell the reason.
    private static readonly TimeSpan RefusalTime = TimeSpan.FromMilliseconds(100);

    private readonly RuleKeeper _rules;
    private readonly AuditLog _audit;
    private readonly SecurityMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly LogThrottle _refusals;
    private readonly GuessingBrake _brake;
    private readonly TokenChecker? _tokens;
    private readonly SubjectRules _subjects;

    // A keyed hash of the password that last matched each credential. HTTP clients log in often, and PBKDF2 is slow by design.
    private readonly ConditionalWeakTable<ScramCredential, byte[]> _matched = [];
    private readonly byte[] _matchedKey = RandomNumberGenerator.GetBytes(32);

    public Authenticator(
        SecurityOptions options, LimitOptions limits, RuleKeeper rules, AuditLog audit, SecurityMetrics metrics, TimeProvider clock, ILogger log)
    {
        (_rules, _audit, _metrics, _clock, _log) = (rules, audit, metrics, clock, log);
        _refusals = new LogThrottle(clock);
        _brake = new GuessingBrake(limits, metrics, clock);
        Keys = options.TokenKeys.Length > 0 ? new SigningKeys(options.TokenKeys, clock, log) : null;
        _tokens = Keys is null ? null : new TokenChecker(options, Keys, clock);
        SubjectRules.TryParse(options.CertificateRules, out _subjects);
        Mechanisms = [.. options.MechanismNames.Distinct().Where(name => name != SaslMechanisms.OAuthBearer || Keys is not null)];
    }

    /// <summary>The SASL mechanisms that clients can use.</summary>
    public IReadOnlyList<string> Mechanisms { get; }

    /// <summary>The keys that sign tokens. Null if the server accepts no tokens.</summary>
    public SigningKeys? Keys { get; }

    /// <summary>Returns a user's credential, or a decoy if there is none.</summary>
    /// <param name="user">The name that the client has sent.</param>
    /// <param name="mechanism">Null for any.</param>
    public ScramCredential FindCredential(string user, ScramMechanism? mechanism)
    {
        AccessRules rules = _rules.Current;
        ScramMechanism imitated = mechanism ?? ScramMechanism.Sha256;
        ScramCredential decoy = ScramCredential.Decoy(imitated, user, rules.Secret!, rules.CredentialsOf(imitated));
        User? found = rules.Users.GetValueOrDefault(user);
        return (mechanism is { } wanted ? found?.Find(wanted) : found?.Credentials[0]) ?? decoy;
    }

    /// <summary>Whether a login's token is still valid, and its password is still the user's.</summary>
    public bool IsCurrent(Login login) => !(login.Expiry <= _clock.GetUtcNow()) && !login.IsLoggedOut(_rules.Current)
        && login.Credential?.HasSameKey(_rules.Current.Users.GetValueOrDefault(login.User)?.Find(login.Credential.Mechanism)) != false;

    public async ValueTask<Login> LogInWithPasswordAsync(Origin origin, string user, string password, CancellationToken ct)
    {
        ScramCredential credential = FindCredential(user, mechanism: null);
        try
        {
            return await LogInWithProofAsync(origin, user, credential, () => Matches(credential, password), ct);
        }
        catch (BrokerException e) when (e.Message == WrongPassword && HintAt(password) is { } hint)
        {
            // Only the client gets the hint. It says nothing about any user, and the logs say nothing about the password.
            throw new BrokerException(e.Code, $"{WrongPassword} {hint}");
        }
    }

    /// <summary>Logs a user in if <paramref name="isProved"/> confirms that the client knows the password behind the credential.</summary>
    public async ValueTask<Login> LogInWithProofAsync(
        Origin origin, string user, ScramCredential credential, Func<bool> isProved, CancellationToken ct)
    {
        Guid? id = _rules.Current.Users.GetValueOrDefault(user)?.Id;
        Login login = new(Printable(user), LoginMethod.Password, Credential: credential) { UserId = id };
        long began = 0;
        bool isRight = await _brake.CheckAsync(origin.Address, login.User, Check, ct);
        return isRight ? Accept(origin, login) : throw await RefuseAsync(origin, login.Method, login.User, WrongPassword, began);

        bool Check()
        {
            began = _clock.GetTimestamp();
            return isProved() && IsCurrent(login);
        }
    }

    public async ValueTask<Login> LogInWithTokenAsync(Origin origin, string token, CancellationToken ct)
    {
        _brake.AdmitToken(origin.Address);
        (Login? login, string reason) = _tokens is null ? (null, "This server accepts no tokens.") : await _tokens.CheckAsync(token, ct);
        if (login is null)
        {
            _brake.NoteWrongToken(origin.Address);
            throw await RefuseAsync(origin, LoginMethod.Token, reason);
        }
        return Accept(origin, login);
    }

    /// <summary>Logs in the owner of a certificate that the TLS handshake has verified.</summary>
    /// <returns>Null if the certificate names no user. The client may still log in in another way.</returns>
    public Login? LogInWithCertificate(Origin origin, X509Certificate2? certificate)
    {
        if (certificate is null || _subjects.IsEmpty)
        {
            return null;
        }
        (string User, string? Alias)? names = _subjects.Map(certificate.SubjectName);
        string? user = names?.User;
        DateTimeOffset expiry = certificate.NotAfter.ToUniversalTime();
        string? problem = user is null ? "No rule matches the certificate's subject (Security:CertificateRules)."
            : expiry <= _clock.GetUtcNow() ? "The certificate has expired." : User.FindProblem(user);
        if (problem is null)
        {
            return Accept(origin, new Login(user!, LoginMethod.Certificate, expiry) { Alias = names?.Alias });
        }
        NoteRefusal(origin, LoginMethod.Certificate, Printable(SubjectSpelling.AsJava(certificate.SubjectName)), problem);
        return null;
    }

    /// <summary>Records a login that failed before it named a user, and returns the exception to throw.</summary>
    public ValueTask<BrokerException> RefuseAsync(Origin origin, LoginMethod method, string reason) =>
        RefuseAsync(origin, method, "", reason, _clock.GetTimestamp());

    /// <summary>Counts a refused login, and writes it to the audit log. The texts must not contain a secret or a line break.</summary>
    public void RecordRefusal(Origin origin, LoginMethod method, string user, string reason)
    {
        _metrics.LoggedIn(isAccepted: false);
        _audit.RecordFrequent(new AuditEvent(AuditAction.Login, user, origin, method.ToString()) { Outcome = AuditOutcome.Failed, Details = reason });
    }

    /// <summary>Like <see cref="RecordRefusal"/>, but also tells the server's log.</summary>
    public void NoteRefusal(Origin origin, LoginMethod method, string user, string reason)
    {
        RecordRefusal(origin, method, user, reason);
        if (_refusals.TryEnter())
        {
            _log.LoginRefused(user, origin.Address, reason);
        }
    }

    public void Dispose()
    {
        _brake.Dispose();
        Keys?.Dispose();
    }

    // Valid names are unchanged. Other names cannot forge a line of the log, or fill the memory.
    private static string Printable(string name) => string.Concat(name.Take(User.NameCharsMax).Select(c => User.IsInvisible(c) ? '\uFFFD' : c));

    private async ValueTask<BrokerException> RefuseAsync(Origin origin, LoginMethod method, string user, string reason, long began)
    {
        NoteRefusal(origin, method, user, reason);
        TimeSpan left = RefusalTime - _clock.GetElapsedTime(began);
        await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, _clock);
        return new BrokerException(BrokerErrorCode.Unauthenticated, reason);
    }

    private string? HintAt(string password) => _rules.Current.Users.Count == 0 ? NoUsers : SecretText.Doubt(password);

    private Login Accept(Origin origin, Login login)
    {
        _metrics.LoggedIn(isAccepted: true);
        _audit.RecordFrequent(new AuditEvent(AuditAction.Login, login.User, origin, login.Method.ToString()));
        return login;
    }

    private bool Matches(ScramCredential credential, string password)
    {
        byte[] hash = HMACSHA256.HashData(_matchedKey, Encoding.UTF8.GetBytes(password));
        if (_matched.TryGetValue(credential, out byte[]? known) && CryptographicOperations.FixedTimeEquals(hash, known))
        {
            return true;
        }
        bool isRight = credential.Accepts(password);
        if (isRight)
        {
            _matched.AddOrUpdate(credential, hash);
        }
        return isRight;
    }
}

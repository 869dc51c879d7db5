using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;

namespace StreamHouse.FrontEnds.Kafka.Logins;

/// <summary>
/// The login of one connection, and which requests it allows now. The rules are Kafka's, including logging in again (KIP-368). Only the connection's
/// read loop calls it, and that waits for <see cref="Step"/> before it reads on.
/// </summary>
internal sealed class KafkaLogin
{
    /// <summary>The largest SASL message.</summary>
    public const int MessageBytesMax = 64 * 1024;

    // Clients try their newest version of ApiVersions, and then one that the server has named.
    private const int VersionAttemptsMax = 5;

    private static readonly TimeSpan RepeatPauseMin = TimeSpan.FromSeconds(1);

    private readonly AccessControl _access;
    private Origin _origin;
    private State _state;
    private SaslExchange? _exchange;
    private Caller? _previous;
    private bool _hasAskedVersions;
    private DateTimeOffset? _sessionEnd;
    private long? _repeatedAt;
    private int _versionAttempts;
    private volatile bool _isPending;

    public KafkaLogin(AccessControl access, IPAddress address)
    {
        _access = access;
        _origin = new Origin(FrontEnd.Kafka, address.Unmapped());
        _state = access.HasLogins ? State.New : State.Serving;
        Caller = access.AdmitsAnonymous ? new Caller(access, Login.Anonymous, _origin) : null;
        _isPending = Caller is null;
    }

    private enum State
    {
        /// <summary>The client may begin a login. With a certificate, or as the anonymous user, it may send other requests instead.</summary>
        New,

        /// <summary>The client must send the next SASL message.</summary>
        Exchanging,
        Serving,

        /// <summary>The connection ends after the pending responses.</summary>
        Failed,
    }

    /// <summary>Who sends the requests. Null during a login, and before one that is needed.</summary>
    public Caller? Caller { get; private set; }

    /// <summary>Whose quotas count. It stays while the client logs in again, because responses to earlier requests are still sent then.</summary>
    public Caller? Payer => Caller ?? _previous;

    /// <summary>Whether the next frame is a SASL message without a header.</summary>
    public bool ExpectsBareMessage { get; private set; }

    /// <summary>Completes when the last SASL message is answered.</summary>
    public Task Step { get; private set; } = Task.CompletedTask;

    /// <summary>Whether the connection must read no further request.</summary>
    public bool HasFailed => _state == State.Failed;

    /// <summary>Why the login has failed, if the <see cref="Authenticator"/> has not logged that.</summary>
    public string? Fault { get; private set; }

    /// <summary>
    /// Whether the client has taken too long for the next step of its login. Each step has its own time, because Java's consumer takes one step in
    /// each poll. May be called on any thread.
    /// </summary>
    /// <param name="answeredAt">Timestamp of the last response, or of the start of the connection.</param>
    /// <param name="now">The present timestamp.</param>
    public bool IsOverdue(long answeredAt, long now) => _isPending && _access.Clock.GetElapsedTime(answeredAt, now) > _access.Options.LoginTimeout;

    /// <summary>Counts an ApiVersions request of an unknown version. Otherwise a client could stay without a login by repeating it.</summary>
    /// <exception cref="FrameException">The client has sent too many.</exception>
    public void CountVersionAttempt()
    {
        if (_isPending && ++_versionAttempts > VersionAttemptsMax)
        {
            throw new FrameException("The client repeats ApiVersions in an unknown version instead of logging in.");
        }
    }

    /// <summary>Logs in the owner of the connection's certificate. A SASL login replaces that.</summary>
    public void UseCertificate(X509Certificate2? certificate)
    {
        if (_access.HasLogins && _access.Authenticator.LogInWithCertificate(_origin, certificate) is { } login)
        {
            Caller = new Caller(_access, login, _origin);
            _isPending = false;
        }
    }

    /// <summary>Keeps clients without a login from using the memory of the others.</summary>
    /// <exception cref="FrameException">The request is too large.</exception>
    public void CheckSize(ApiKey api, int bytes)
    {
        if (api == ApiKey.SaslAuthenticate ? bytes > MessageBytesMax : Caller is null && bytes > FrameAssembler.WholeBytesMax)
        {
            throw new FrameException($"The client sent a request of {bytes} bytes before its login.");
        }
    }

    /// <summary>Decides whether to serve a request. With a <see cref="Caller"/>, it may be called twice for the same request.</summary>
    /// <returns>False if the request interrupts a login. It gets an error, and the connection ends.</returns>
    /// <exception cref="FrameException">The connection must end without a response.</exception>
    public bool Admit(in RequestHeader header)
    {
        ApiKey api = header.ApiKey;
        Caller = Caller?.WithClientId(header.ClientId);
        _origin = Caller?.Origin ?? _origin.WithClientId(header.ClientId);
        if (_state == State.Exchanging)
        {
            _state = api == ApiKey.SaslAuthenticate ? State.Exchanging : State.Failed;
            Fault = HasFailed ? $"The client sent {api} in the middle of its login." : null;
            return !HasFailed;
        }
        if (api == ApiKey.SaslHandshake)
        {
            return true;
        }
        if (Caller is null)
        {
            return api == ApiKey.ApiVersions && !_hasAskedVersions ? _hasAskedVersions = true
                : throw Refuse($"The client sent {api} without a login.");
        }
        if (Caller.HasEnded || (_sessionEnd is { } end && end <= _access.Clock.GetUtcNow()))
        {
            throw new FrameException("The login has expired, or its user was removed.");
        }
        _state = api == ApiKey.ApiVersions ? _state : State.Serving;
        return true;
    }

    /// <summary>Begins a login.</summary>
    /// <exception cref="FrameException">The client wants to log in again by an unknown mechanism.</exception>
    public SaslHandshakeResponse ShakeHands(string mechanism, bool hasHeaders)
    {
        bool isRepeat = _state == State.Serving;
        if (isRepeat && (_sessionEnd is null || !hasHeaders || (_repeatedAt is { } at && _access.Clock.GetElapsedTime(at) < RepeatPauseMin)))
        {
            return new SaslHandshakeResponse { ErrorCode = KafkaErrorCode.IllegalSaslState };
        }
        string[] offered = [.. _access.Authenticator.Mechanisms];
        if (!offered.Contains(mechanism))
        {
            _state = State.Failed;
            FrameException refusal = Refuse("The client asked for a mechanism that the server does not offer (Security:Mechanisms).");
            return isRepeat ? throw refusal : new() { ErrorCode = KafkaErrorCode.UnsupportedSaslMechanism, Mechanisms = offered };
        }
        if (isRepeat)
        {
            (_previous, _repeatedAt) = (Caller, _access.Clock.GetTimestamp());
        }

        // A client that logs in again must keep its mechanism.
        _state = isRepeat && mechanism != _exchange!.Mechanism ? State.Failed : State.Exchanging;
        (_exchange, Caller, ExpectsBareMessage) = (new SaslExchange(mechanism, _access.Authenticator), null, !hasHeaders);
        _isPending = true;
        Fault = HasFailed ? "The client changed its mechanism when it logged in again." : null;
        return new SaslHandshakeResponse { Mechanisms = offered };
    }

    /// <summary>Takes a SASL message. The result is null if the connection must end without a response.</summary>
    public Task<SaslAuthenticateResponse?> Authenticate(byte[] message, CancellationToken ct)
    {
        Task<SaslAuthenticateResponse?> step = AuthenticateAsync(message, ct);
        Step = step;
        return step;
    }

    private async Task<SaslAuthenticateResponse?> AuthenticateAsync(byte[] message, CancellationToken ct)
    {
        if (_state != State.Exchanging)
        {
            return new SaslAuthenticateResponse { ErrorCode = KafkaErrorCode.IllegalSaslState, ErrorMessage = "No login is in progress." };
        }
        try
        {
            (string answer, Login? login) = await _exchange!.NextAsync(message, _origin, ct);
            if (login is not null && _previous is not null && login.User != _previous.Login.User)
            {
                throw await _access.Authenticator.RefuseAsync(_origin, login.Method, "A connection cannot change its user.");
            }
            return new SaslAuthenticateResponse { AuthBytes = Encoding.UTF8.GetBytes(answer), SessionLifetimeMs = login is null ? 0 : Accept(login) };
        }
        catch (Exception e) when (e is BrokerException or OperationCanceledException)
        {
            // Clients give up after a refusal. If the login was not checked, a closed connection makes them try again.
            _state = State.Failed;
            return e is BrokerException { Code: BrokerErrorCode.Unauthenticated }
                ? new SaslAuthenticateResponse { ErrorCode = KafkaErrorCode.SaslAuthenticationFailed, ErrorMessage = e.Message } : null;
        }
    }

    // Returns the session's lifetime in milliseconds; 0 if it has no end.
    private long Accept(Login login)
    {
        DateTimeOffset now = _access.Clock.GetUtcNow();
        DateTimeOffset? limit = _access.Options.SessionLifetime > TimeSpan.Zero ? now + _access.Options.SessionLifetime : null;
        _sessionEnd = limit is null || login.Expiry < limit ? login.Expiry : limit;
        (_state, Caller, ExpectsBareMessage) = (State.Serving, new Caller(_access, login, _origin), false);
        _isPending = false;
        return _sessionEnd is { } end ? Math.Max(1, (long)(end - now).TotalMilliseconds) : 0;
    }

    private FrameException Refuse(string reason)
    {
        _access.Authenticator.NoteRefusal(_origin, LoginMethod.None, "", reason);
        return new FrameException(reason);
    }
}

using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Links.Settings;

namespace StreamHouse.Links.Logins;

/// <summary>A bearer token, and how long it may be used.</summary>
internal sealed record BearerToken(string Text, TimeSpan Lifetime)
{
    public override string ToString() => nameof(BearerToken);
}

/// <summary>Keeps the token that all connections of a link share, and replaces it after half of its life. Thread-safe.</summary>
internal sealed class LinkTokens(Func<Task<BearerToken>> issue, TimeProvider clock)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<string>? _request;
    private BearerToken? _token;
    private long _issuedAt;
    private long _askedAt;

    /// <summary>Returns null if the link's login needs no token.</summary>
    public static LinkTokens? Of(SourceOptions link) => link.MechanismInForce switch
    {
        SourceOptions.Iam => new(() => MskToken.SignAsync(link, DateTime.UtcNow), TimeProvider.System),
        SourceOptions.OAuth when link.TokenUrl.Length > 0 => new(() => TokenEndpoint.AskAsync(link), TimeProvider.System),
        SourceOptions.OAuth => new(() => Task.FromResult(new BearerToken(link.ReadPassword(), TimeSpan.Zero)), TimeProvider.System),
        _ => null,
    };

    /// <summary>While the issuer fails or hangs, this returns the former token until it expires.</summary>
    public async Task<string> GetAsync(CancellationToken ct)
    {
        Task<string> request;
        lock (_lock)
        {
            if (FindYoungerThan(0.5) is { } young)
            {
                return young;
            }

            if (_request is null or { IsCompletedSuccessfully: true } || (_request.IsCompleted && clock.GetElapsedTime(_askedAt) >= RetryPause))
            {
                _askedAt = clock.GetTimestamp();
                _request = Task.Run(IssueAsync, CancellationToken.None);
            }

            request = _request;
        }

        // The connection is open already, and a source does not wait long for its login.
        await Task.WhenAny(request, Task.Delay(Patience, clock, ct));
        if (!request.IsCompleted && FindYoungerThan(1) is { } former)
        {
            return former;
        }

        try
        {
            return await request.WaitAsync(ct);
        }
        catch (LinkException) when (FindYoungerThan(1) is { } valid)
        {
            return valid;
        }
    }

    /// <summary>Drops a token that the source has refused.</summary>
    public void Forget(string token)
    {
        lock (_lock)
        {
            _token = _token?.Text == token ? null : _token;
        }
    }

    private string? FindYoungerThan(double shareOfLife)
    {
        lock (_lock)
        {
            return _token is not null && clock.GetElapsedTime(_issuedAt) < _token.Lifetime * shareOfLife ? _token.Text : null;
        }
    }

    private async Task<string> IssueAsync()
    {
        BearerToken token = await issue();
        if (token.Text.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            throw new LinkException("The link's token has spaces, control characters or others than ASCII. It must be the token alone.");
        }

        lock (_lock)
        {
            (_token, _issuedAt) = (token, _askedAt);
        }

        return token.Text;
    }
}

using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Web;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.Server.ConsoleHosting;

/// <summary>Logs the console's users in like all other clients, with the browser's address.</summary>
internal sealed class ConsoleHost(AccessControl access, ConsoleOptions options, ConsoleConnections connections, string auditTopic) : IConsoleHost
{
    /// <summary>The console's name in quotas and in the audit log.</summary>
    public const string ClientId = "console";

    public string Version => ServerIdentity.Version;

    public bool HasLogins => access.HasLogins;

    public bool AcceptsTokens => access.Authenticator.Keys is not null;

    public bool HasNodes { get; init; }

    public ICluster? Cluster { get; init; }

    public bool IsAlone => Cluster?.View is null;

    public bool IsViewOld => Cluster is { IsViewOld: true };

    public bool HasReplicas => HasNodes || Cluster?.View is { Holders.Count: > 0 };

    public bool HasBucket { get; init; }

    public string AuditTopic => auditTopic;

    public ReadOnlyMemory<byte> SharedKey => access.Passes.Secret.Derive("console data protection");

    public async Task<string> LogInAsync(HttpContext context, string? user, string secret)
    {
        Origin origin = OriginOf(context);
        try
        {
            Login login = user is null
                ? await access.Authenticator.LogInWithTokenAsync(origin, secret, context.RequestAborted)
                : await access.Authenticator.LogInWithPasswordAsync(origin, user, secret, context.RequestAborted);
            return access.Passes.Issue(WithLifetime(login), origin.Address);
        }
        catch (BrokerException e)
        {
            throw new UnauthorizedAccessException(e.Message, e);
        }
    }

    public async Task<bool> TryLogOutAsync(string proof)
    {
        try
        {
            await access.Passes.EndAsync(proof).WaitAsync(TimeSpan.FromSeconds(10), access.Clock);
            return true;
        }
        catch (Exception e) when (e is BrokerException or TimeoutException)
        {
            return false;
        }
    }

    public async Task<IConsoleUser?> AdmitAsync(HttpContext context, string? proof)
    {
        Login? login = HasLogins && proof is not null ? access.Passes.Read(proof)?.Login : null;
        try
        {
            // A certificate, a header from a proxy, or no login at all.
            login ??= (await WebLogins.IdentifyAsync(context, access, FrontEnd.Http)).Login;
        }
        catch (BrokerException)
        {
            return null;
        }
        login = WithLifetime(login) with { IsReadOnly = options.ReadOnly };
        return new ConsoleUser(new Caller(access, login, OriginOf(context)), connections);
    }

    private static Origin OriginOf(HttpContext context) => new(FrontEnd.Http, context.Connection.RemoteIpAddress!.Unmapped(), ClientId);

    // A pass crosses the network, so it must not last as long as a certificate. The tab reloads when its pass expires.
    private Login WithLifetime(Login login)
    {
        DateTimeOffset end = access.Clock.GetUtcNow() + options.LoginLifetime;
        return login with { Expiry = login.Expiry < end ? login.Expiry : end, Began = login.Began ?? access.Clock.GetUtcNow() };
    }
}

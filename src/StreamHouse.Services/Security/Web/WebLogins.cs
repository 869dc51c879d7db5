using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http.Features;
using StreamHouse.Contracts;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security.Logins;

namespace StreamHouse.Services.Security.Web;

/// <summary>Finds out who sends a gRPC or HTTP request: by its header <c>Authorization</c>, or else by its connection's certificate.</summary>
internal static class WebLogins
{
    /// <summary>Returns the caller of a request that has passed the <see cref="WebGate"/>.</summary>
    public static Caller Caller(this HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Logs the client in, unless its connection has just done so with the same header.</summary>
    /// <exception cref="BrokerException">See <see cref="Authenticator"/>.</exception>
    public static async ValueTask<Caller> IdentifyAsync(HttpContext context, AccessControl access, FrontEnd frontEnd)
    {
        WebConnection connection = context.Features.GetRequiredFeature<WebConnection>();
        string header = context.Request.Headers.Authorization.ToString();
        string clientId = Uri.UnescapeDataString(context.Request.Headers[ClientIdHeader.Name].ToString());
        if (connection.Known is { } known && known.IsFor(header) && access.Authenticator.IsCurrent(known.Caller.Login))
        {
            return known.Caller.WithClientId(clientId);
        }

        // Clients behind a proxy share connections. Forget the header, or they could test guesses against it and bypass the brake.
        connection.Known = null;
        Origin origin = new Origin(frontEnd, context.Connection.RemoteIpAddress!.Unmapped()).WithClientId(clientId);
        Caller caller = frontEnd == FrontEnd.Grpc && ConsolePasses.FindIn(header) is { } pass
            ? await AdmitConsoleAsync(pass, origin, access)
            : new(access, access.HasLogins ? await LogInAsync(context, header, origin, access) : Login.Anonymous, origin);
        connection.Known = new WebConnection.KnownLogin(header, caller);
        return caller;
    }

    // The console has checked and recorded the login. While logins are being turned on, it may be on a server that has none yet.
    private static async ValueTask<Caller> AdmitConsoleAsync(string pass, Origin origin, AccessControl access) =>
        access.Passes.Read(pass) is var (login, browser) && (login.Method != LoginMethod.None || access.AdmitsAnonymous)
            ? new Caller(access, login, origin with { Address = browser })
            : throw await access.Authenticator.RefuseAsync(origin, LoginMethod.Token, "The console's login has ended. Log in again.");

    private static async ValueTask<Login> LogInAsync(HttpContext context, string header, Origin origin, AccessControl access)
    {
        Authenticator logins = access.Authenticator;
        if (header.Length == 0)
        {
            return logins.LogInWithCertificate(origin, context.Connection.ClientCertificate)
                ?? (access.AdmitsAnonymous ? Login.Anonymous : throw new BrokerException(
                    BrokerErrorCode.Unauthenticated, "This server needs a login: a user and password, a token or a certificate."));
        }
        string[] parts = header.Split(' ', 2, StringSplitOptions.TrimEntries);
        if (parts is [{ } bearer, { } token] && bearer.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            return await logins.LogInWithTokenAsync(origin, token, context.RequestAborted);
        }
        if (parts is [{ } basic, { } encoded] && basic.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Base64.IsValid(encoded)
            && Convert.FromBase64String(encoded) is var bytes && Utf8.IsValid(bytes)
            && Encoding.UTF8.GetString(bytes).Split(':', 2) is [{ } user, { } password])
        {
            return await logins.LogInWithPasswordAsync(origin, user, password, context.RequestAborted);
        }
        throw await logins.RefuseAsync(origin, LoginMethod.None, "The header Authorization is malformed. Use the scheme Basic or Bearer.");
    }
}

using System.Net;
using Microsoft.Net.Http.Headers;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Names under which clients reach the HTTP port, separated by commas. Each is a host, or a host and a port.</summary>
internal sealed record OwnHosts(string Names);

/// <summary>
/// Keeps the pages of other sites from a port that needs no login. Such a site can point its own name at this server, and the browser then sends
/// that name as the host. It gets no login and no valid certificate that way.
/// </summary>
/// <param name="hosts">The names from the settings.</param>
/// <param name="isLoopback">Whether only this machine can connect. A public name is then suspect from any client but a proxy.</param>
internal sealed class RebindingGuard(IEnumerable<OwnHosts> hosts, bool isLoopback)
{
    private static readonly string[] PrivateEndings = [".local", ".localdomain", ".internal", ".home.arpa", ".svc"];
    private static readonly string[] ProxyHeaders = ["Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-IP", "Via"];

    private readonly HashSet<string> _names = new(
        hosts.SelectMany(own => own.Names.Split(',', StringSplitOptions.TrimEntries)), StringComparer.OrdinalIgnoreCase)
    {
        "", "localhost",
    };

    public Task ServeAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<Caller>() is { Login.Method: LoginMethod.None } && IsForeign(context.Request)
            ? throw new BrokerException(
                BrokerErrorCode.ClusterNotAuthorized,
                $"The server does not know the name {context.Request.Headers.Host}. Use localhost or an IP address, or add the name to the setting Http:Hosts.")
            : next(context);

    // A page can change Accept-Language, but not remove it. Node's fetch sends it too, with a Sec-Fetch-Mode that a page cannot set.
    private static bool IsFromBrowser(IHeaderDictionary headers) =>
        headers.ContainsKey(HeaderNames.Origin) || headers.ContainsKey("Sec-Fetch-Site")
            || headers.UserAgent.ToString().Contains("Gecko", StringComparison.Ordinal)
        || (headers.ContainsKey(HeaderNames.AcceptLanguage) && !headers.ContainsKey("Sec-Fetch-Mode"));

    private static bool IsPublic(string name) =>
        name.Contains('.') && !PrivateEndings.Any(ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    private bool IsForeign(HttpRequest request)
    {
        // HttpRequest.Host throws on a broken international name.
        HostString host = new(request.Headers.Host.ToString());
        string name = host.Host.TrimEnd('.');
        if (request.IsHttps || IPAddress.IsValid(name) || _names.Contains(name) || _names.Contains(host.Value!) || _names.Contains("*")
            || name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }
        return IsFromBrowser(request.Headers)
            || (isLoopback && request.Path.StartsWithSegments("/v1") && IsPublic(name) && !ProxyHeaders.Any(request.Headers.ContainsKey));
    }
}

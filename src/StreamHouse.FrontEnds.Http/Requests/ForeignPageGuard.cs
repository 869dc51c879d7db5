using StreamHouse.Contracts;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>
/// Refuses every change that a web page of another origin asks for. A browser sends such a request even to a private address, and adds a stored
/// login. It names the page in headers that the page cannot set. Reads need no check, because the browser hides the response from that page.
/// </summary>
/// <param name="hosts">The public names of this port, for a proxy that changes the header Host.</param>
internal sealed class ForeignPageGuard(IEnumerable<OwnHosts> hosts)
{
    private readonly HashSet<string> _names =
        new(hosts.SelectMany(own => own.Names.Split(',', StringSplitOptions.TrimEntries)), StringComparer.OrdinalIgnoreCase);

    public Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        HttpRequest request = context.Request;
        bool isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        return isRead || !IsFromForeignPage(request.Headers) ? next(context) : throw new BrokerException(
            BrokerErrorCode.ClusterNotAuthorized,
            $"This request comes from a page of another site ({request.Headers.Origin}). If that page is yours, add its host and port to Http:Hosts.");
    }

    private bool IsFromForeignPage(IHeaderDictionary headers)
    {
        string? authority = Uri.TryCreate(headers.Origin, UriKind.Absolute, out Uri? origin) ? origin.Authority : null;
        if (authority is { Length: > 0 } && _names.Contains(authority))
        {
            return false;
        }

        // Browsers send this header only over TLS and to localhost.
        if ((string?)headers["Sec-Fetch-Site"] is { } site)
        {
            return site is not ("same-origin" or "none");
        }
        return headers.Origin.Count > 0 && !string.Equals(authority, headers.Host, StringComparison.OrdinalIgnoreCase);
    }
}

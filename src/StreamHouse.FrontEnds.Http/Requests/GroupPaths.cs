using Microsoft.AspNetCore.Http.Features;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Finds the group that a route names. A group id may be any text, and a path cannot carry every text unchanged.</summary>
internal static class GroupPaths
{
    /// <summary>The query parameter that replaces the id in the path, for ids such as <c>..</c> and the empty one.</summary>
    public const string IdParameter = "id";

    private const string RouteValue = "group";

    /// <summary>Whether the route of a request names a group.</summary>
    public static bool NamesGroup(HttpRequest request) => request.RouteValues.ContainsKey(RouteValue);

    /// <summary>Puts the exact id into the route's values. Call it before the right is checked.</summary>
    public static void Resolve(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (!NamesGroup(request))
        {
            return;
        }
        if ((string?)request.Query[IdParameter] is { } id)
        {
            request.RouteValues[RouteValue] = id;
        }
        else if (context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].Split('/') is ["", _, _, _, ..] sent
            && sent.Length == request.Path.Value!.Split('/').Length)
        {
            // The path begins with /v1/groups/{group}, or with /v1/topics/{topic}/queues/{group}.
            string raw = sent[request.Path.StartsWithSegments("/v1/topics") ? 5 : 3];
            // Kestrel decodes everything but %2F, so "a%2Fb" and "a%252Fb" would name the same group.
            request.RouteValues[RouteValue] = Uri.UnescapeDataString(raw);
        }
    }
}

using System.Net.Mime;
using Microsoft.AspNetCore.Http.Headers;
using Microsoft.Net.Http.Headers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Http.Answers;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Health;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Home;

/// <summary>The start page at <c>/</c>.</summary>
internal static class HomeEndpoints
{
    private static readonly HomeLink[] Links =
    [
        new("Topics", "/v1/topics", "all topics"),
        new("API", "/openapi/v1.json", "the OpenAPI document of the HTTP API"),
        new("Health", "/health/ready", "the health of the server and its stores"),
        new("Status", "/v1/status", "version, size and memory"),
        new("Metrics", "/metrics", "metrics for Prometheus"),
    ];

    public static void MapHome(this IEndpointRouteBuilder endpoints)
    {
        string[] methods = [HttpMethods.Get, HttpMethods.Head];
        endpoints.MapMethods("/", methods, ShowHomeAsync).NeedsLogin().ExcludeFromDescription();
    }

    private static async Task<IResult> ShowHomeAsync(HttpContext context, ReadinessProbe probe, ServerIdentity identity)
    {
        HealthReport health = await probe.CheckAsync().WaitAsync(context.RequestAborted);
        string host = context.Request.Host.Host;
        HomePage page = new(
            "StreamHouse", ServerIdentity.Version, health.State.ToString().ToLowerInvariant(),
            StoreStatus.Of(health, withDetails: context.Caller().May(Right.DescribeCluster)),
            [.. identity.Listeners.Select(l => new HomeAddress(l.UsesTls ? $"{l.Name}, with TLS" : l.Name, l.AddressFrom(host)))], Links,
            [.. context.RequestServices.GetServices<HomeLink>()]);
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.Vary = HeaderNames.Accept;
        return PreferredType(context.Request.GetTypedHeaders()) switch
        {
            MediaTypeNames.Text.Html => HtmlResult(context, page.ToHtml()),
            MediaTypeNames.Application.Json => ApiJson.Answer(page),
            _ => Results.Text(page.ToText()),
        };
    }

    /// <summary>Answers with a page that may load nothing else.</summary>
    public static IResult HtmlResult(HttpContext context, string html)
    {
        context.Response.Headers.ContentSecurityPolicy = Html.SecurityPolicy;
        return Results.Text(html, Html.ContentType);
    }

    /// <summary>Browsers ask for HTML first. curl accepts everything, and a terminal shows text best.</summary>
    public static string? PreferredType(RequestHeaders headers) =>
        headers.Accept.OrderByDescending(a => a.Quality ?? 1).Select(a => a.MediaType.Value)
            .FirstOrDefault(t => t is MediaTypeNames.Text.Html or MediaTypeNames.Application.Json or MediaTypeNames.Text.Plain);
}

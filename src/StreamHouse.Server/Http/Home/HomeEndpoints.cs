using System.Net.Mime;
using Microsoft.AspNetCore.Http.Headers;
using Microsoft.Net.Http.Headers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Server.Hosting;
using StreamHouse.Server.Http.Problems;
using StreamHouse.Server.Http.Requests;
using StreamHouse.Server.Http.Status;
using StreamHouse.Server.Security.Rights;
using StreamHouse.Server.Security.Web;

namespace StreamHouse.Server.Http.Home;

/// <summary>Marks the route of the guides. It shows nothing of the cluster.</summary>
internal sealed record GuideRoute;

/// <summary>The start page at <c>/</c>, and the guides.</summary>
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

    private static readonly HomeLink[] Guides =
    [
        new("Kafka clients", "/guides/kafka", "examples for kcat, Python, Java, .NET and JavaScript"),
        new("Web console", "/guides/console", "topics, records, groups and servers in a browser"),
        new("streamctl", "/guides/streamctl", "the command line"),
        new("HTTP API", "/guides/http-api", "commands to paste"),
        new("A fleet of servers", "/guides/fleet", "several servers over PostgreSQL and S3"),
        new("Security", "/guides/security", "logins, rights, quotas and the audit log"),
        new("Operations", "/guides/operations", "symptoms and their causes, restarts and backups"),
        new(".NET client", "/guides/dotnet-client", "producers, consumers and consumer groups"),
        new("Configuration", "/guides/configuration", "all settings, files and exit codes"),
        new("Metrics and alerts", "/guides/metrics", "all metrics, and which need an alert"),
        new("Architecture", "/guides/ARCHITECTURE", "how it works"),
    ];

    public static void MapHome(this IEndpointRouteBuilder endpoints)
    {
        string[] methods = [HttpMethods.Get, HttpMethods.Head];
        endpoints.MapMethods("/", methods, ShowHomeAsync).NeedsLogin().ExcludeFromDescription();
        endpoints.MapMethods("/guides/{**page}", methods, ShowGuide).NeedsLogin().WithMetadata(new GuideRoute()).ExcludeFromDescription();
    }

    private static async Task<IResult> ShowHomeAsync(HttpContext context, ReadinessProbe probe, ServerIdentity identity)
    {
        HealthReport health = await probe.CheckAsync().WaitAsync(context.RequestAborted);
        string host = context.Request.Host.Host;
        HomePage page = new(
            "StreamHouse", ServerIdentity.Version, health.State.ToString().ToLowerInvariant(),
            StoreStatus.Of(health, withDetails: context.Caller().May(Right.DescribeCluster)),
            [.. identity.Listeners.Select(l => new HomeAddress(l.UsesTls ? $"{l.Name}, with TLS" : l.Name, l.AddressFrom(host)))], Links, Guides);
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.Vary = HeaderNames.Accept;
        return PreferredType(context.Request.GetTypedHeaders()) switch
        {
            MediaTypeNames.Text.Html => HtmlResult(context, page.ToHtml()),
            MediaTypeNames.Application.Json => Results.Json(page, ApiJson.Context.HomePage),
            _ => Results.Text(page.ToText()),
        };
    }

    private static IResult ShowGuide(string page, HttpContext context) => Guide.Find(page) is { } guide
        ? HtmlResult(context, Html.Page($"{guide.Title} - StreamHouse", $"<p><a href=\"/\">StreamHouse</a></p>\n{guide.ToHtml()}"))
        : new ProblemResult(Problem.Of(
            context, StatusCodes.Status404NotFound, BrokerErrorCode.InvalidRequest, $"There is no guide '{page}'. The start page / lists all."));

    private static IResult HtmlResult(HttpContext context, string html)
    {
        context.Response.Headers.ContentSecurityPolicy = Html.SecurityPolicy;
        return Results.Text(html, Html.ContentType);
    }

    /// <summary>Browsers ask for HTML first. curl accepts everything, and a terminal shows text best.</summary>
    public static string? PreferredType(RequestHeaders headers) =>
        headers.Accept.OrderByDescending(a => a.Quality ?? 1).Select(a => a.MediaType.Value)
            .FirstOrDefault(t => t is MediaTypeNames.Text.Html or MediaTypeNames.Application.Json or MediaTypeNames.Text.Plain);
}

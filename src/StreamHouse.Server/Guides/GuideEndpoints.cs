using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Home;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;

namespace StreamHouse.Server.Guides;

/// <summary>Marks the route of the guides. It shows nothing of the cluster.</summary>
internal sealed record GuideRoute;

/// <summary>Serves the manual below <c>/guides/</c>.</summary>
internal static class GuideEndpoints
{
    // A browser that opens an SVG picture by itself treats it as a document of this server, and would run its scripts.
    private const string PicturePolicy = "default-src 'none'; style-src 'unsafe-inline'; sandbox";

    // The first search reads the manual, so a server whose guides are never searched does not keep it in memory.
    private static readonly Lazy<GuideSearch> Manual = new(static () => new GuideSearch(Guide.ReadAll()), LazyThreadSafetyMode.PublicationOnly);

    private static readonly HomeLink[] Guides =
    [
        new("Concepts", "/guides/concepts", "what the words mean, with diagrams"),
        new("Kafka clients", "/guides/use/kafka", "examples for kcat, Python, Java, .NET and JavaScript"),
        new("Web console", "/guides/use/console", "topics, records, groups and servers in a browser"),
        new("streamctl", "/guides/use/streamctl", "the command line"),
        new("HTTP API", "/guides/use/http-api", "commands to paste"),
        new("A fleet of servers", "/guides/operate/fleet", "several servers over PostgreSQL and S3"),
        new("Security", "/guides/operate/security", "logins, rights, quotas and the audit log"),
        new("Operations", "/guides/operate/troubleshooting", "symptoms and their causes"),
        new(".NET client", "/guides/use/dotnet-client", "producers, consumers and consumer groups"),
        new("Configuration", "/guides/reference/configuration", "all settings, files and exit codes"),
        new("Metrics and alerts", "/guides/reference/metrics", "all metrics, and where to find the alerts"),
        new("Architecture", "/guides/internals/architecture", "how it works"),
        new("All guides", GuideFiles.Route, "the index of the manual"),
    ];

    public static ServerBuilder AddGuides(this ServerBuilder server) =>
        server.AddToPort(BoundListener.Http, new WebModule { Register = static (services, _) => services.AddGuideLinks(), Map = MapGuides });

    /// <summary>Puts the main guides on the start page.</summary>
    public static void AddGuideLinks(this IServiceCollection services) => Array.ForEach(Guides, link => services.AddSingleton(link));

    public static void MapGuides(this IEndpointRouteBuilder endpoints) => endpoints
        .MapMethods("/guides/{**page}", [HttpMethods.Get, HttpMethods.Head], ShowGuide).NeedsLogin().WithMetadata(new GuideRoute())
        .ExcludeFromDescription();

    private static IResult ShowGuide(string? page, HttpContext context)
    {
        page ??= "README";
        if (page == GuideHtml.SearchPage)
        {
            return Search(context);
        }
        if (PictureTypeOf(page) is { } type && GuideFiles.Open(page) is { } picture)
        {
            context.Response.Headers.ContentSecurityPolicy = PicturePolicy;
            context.Response.Headers.XContentTypeOptions = "nosniff";
            return Results.Stream(picture, type);
        }
        return Guide.Find(page) is { } guide
            ? HomeEndpoints.HtmlResult(context, GuideHtml.Of(guide))
            : new ProblemResult(Problem.Of(
                context, StatusCodes.Status404NotFound, BrokerErrorCode.InvalidRequest,
                $"There is no guide '{page}'. {GuideFiles.Route} lists all."));
    }

    private static IResult Search(HttpContext context)
    {
        string text = context.Request.Query[GuideHtml.QueryParameter].ToString();
        if (text.Length > SearchQuery.LengthMax)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return HomeEndpoints.HtmlResult(context, GuideHtml.OfLongQuery());
        }
        SearchQuery query = new(text);
        return HomeEndpoints.HtmlResult(context, GuideHtml.OfResults(text, query, Manual.Value.Find(query)));
    }

    private static string? PictureTypeOf(string path) => Path.GetExtension(path) switch
    {
        ".png" => "image/png",
        ".svg" => "image/svg+xml",
        _ => null,
    };
}

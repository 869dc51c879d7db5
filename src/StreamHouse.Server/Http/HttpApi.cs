using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.Server.Auditing;
using StreamHouse.Server.Browsing;
using StreamHouse.Server.Budgets;
using StreamHouse.Server.Hosting;
using StreamHouse.Server.Http.Auditing;
using StreamHouse.Server.Http.Browsing;
using StreamHouse.Server.Http.Cluster;
using StreamHouse.Server.Http.Consume;
using StreamHouse.Server.Http.Cost;
using StreamHouse.Server.Http.Events;
using StreamHouse.Server.Http.Groups;
using StreamHouse.Server.Http.Home;
using StreamHouse.Server.Http.Insight;
using StreamHouse.Server.Http.Offsets;
using StreamHouse.Server.Http.Problems;
using StreamHouse.Server.Http.Produce;
using StreamHouse.Server.Http.Requests;
using StreamHouse.Server.Http.Segments;
using StreamHouse.Server.Http.Status;
using StreamHouse.Server.Http.Topics;
using StreamHouse.Server.Insight;
using StreamHouse.Server.Inspection;
using StreamHouse.Server.Metrics;
using StreamHouse.Server.Security;
using StreamHouse.Server.Security.Web;

namespace StreamHouse.Server.Http;

/// <summary>
/// The HTTP API. Its host also registers an <see cref="StreamHouse.Contracts.IBroker"/>, <see cref="FrontEndMetrics"/>,
/// <see cref="AccessControl"/>, <see cref="FetchMemory"/> and <see cref="ServerIdentity"/>.
/// </summary>
internal static class HttpApi
{
    /// <summary>Registers the API's services.</summary>
    public static IServiceCollection AddHttpApi(this IServiceCollection services, HttpApiOptions options)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.Configure<KestrelServerOptions>(static kestrel => kestrel.ConfigureEndpointDefaults(static listen => listen.UseLimits()));
        services.AddSingleton(options);
        services.TryAddSingleton<MetricsCollector>();
        services.AddSingleton<ReadinessProbe>();
        services.AddSingleton<RequestBodies>();
        services.AddSingleton<AuditReader>();
        services.AddSingleton<ResponseMemory>();
        services.AddSingleton<RecordPlacement>();
        services.AddSingleton<TopicBrowser>();
        services.AddSingleton<ProduceEndpoint>();
        services.AddSingleton<ConsumeEndpoint>();
        services.AddBrowsing().AddSingleton<SearchEndpoints>();
        services.AddSingleton<EventStreams>();
        services.AddSingleton<ClusterEventsEndpoint>();
        services.AddSingleton<ReportStreams>().TryAddSingleton<FleetInsight>();
        services.AddSingleton<EventsEndpoint>();
        services.AddSingleton<IStartupFilter, ProblemStartupFilter>();

        // Throw on invalid parameters, so that the response is a problem document instead of a bare 400.
        services.Configure<RouteHandlerOptions>(o => o.ThrowOnBadRequest = true);
        services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, HttpJson.Default);
            InsightJson.WithNames(json.SerializerOptions).TypeInfoResolverChain.Insert(1, InsightJson.Default);
            json.SerializerOptions.NumberHandling = ApiJson.Context.Options.NumberHandling;
        });
        services.AddOpenApi("v1", o => o.AddDocumentTransformer((document, _, _) =>
        {
            document.Info.Title = "StreamHouse";
            document.Info.Description = "Durable event streams over HTTP. Errors are problem documents (RFC 9457).";
            document.Info.Version = "v1";
            return Task.CompletedTask;
        }));
        return services;
    }

    /// <summary>Maps the API's routes and starts collecting metrics.</summary>
    public static void MapHttpApi(this WebApplication endpoints)
    {
        endpoints.UseHttpGate();
        endpoints.Services.GetRequiredService<MetricsCollector>();
        HttpApiOptions options = endpoints.Services.GetRequiredService<HttpApiOptions>();
        RouteGroupBuilder root = endpoints.MapGroup("").AddEndpointFilterFactory(KnownParameters.Require)
            .WithMetadata(new BodyLimit(options.BodyBytesMax))
            .WithMetadata(ProblemFor(400), ProblemFor(500));
        root.MapHealth();
        RouteGroupBuilder api = root.MapGroup("/v1").AddEndpointFilter(TopicLookup.LearnTopicAsync)
            .WithMetadata(ProblemFor(401), ProblemFor(403), ProblemFor(404), ProblemFor(429), ProblemFor(503));
        api.MapTopics();
        ProduceEndpoint.Map(api);
        ConsumeEndpoint.Map(api);
        SearchEndpoints.Map(api);
        api.MapRecordActions();
        EventsEndpoint.Map(api);
        api.MapCluster();
        api.MapAudit();
        api.MapInsight();
        api.MapOffsets();
        api.MapGroups();
        api.MapCost();
        api.MapSegments();
        api.MapStatus();
        endpoints.MapHome();
        endpoints.MapOpenApi("/openapi/{documentName}.json").NeedsLogin();
    }

    private static ProducesResponseTypeMetadata ProblemFor(int status) => new(status, typeof(Problem), [Problem.ContentType]);

    /// <summary>Makes Kestrel reject larger bodies without reading them.</summary>
    private sealed record BodyLimit(long? MaxRequestBodySize) : IRequestSizeLimitMetadata;
}

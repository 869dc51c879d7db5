using System.Net;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.Client.Administration;
using StreamHouse.FrontEnds.Http.Auditing;
using StreamHouse.FrontEnds.Http.Browsing;
using StreamHouse.FrontEnds.Http.Cluster;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.FrontEnds.Http.Cost;
using StreamHouse.FrontEnds.Http.Elasticity;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Groups;
using StreamHouse.FrontEnds.Http.Home;
using StreamHouse.FrontEnds.Http.Insight;
using StreamHouse.FrontEnds.Http.Mirrors;
using StreamHouse.FrontEnds.Http.Offsets;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Produce;
using StreamHouse.FrontEnds.Http.Queues;
using StreamHouse.FrontEnds.Http.Recovery;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.FrontEnds.Http.Segments;
using StreamHouse.FrontEnds.Http.Status;
using StreamHouse.FrontEnds.Http.Topics;
using StreamHouse.Services.Auditing;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Health;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Http;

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
        services.AddSingleton(options).TryAddSingleton(options.Readiness);
        services.TryAddSingleton<MetricsCollector>();
        services.AddSingleton<ReadinessProbe>();
        services.AddSingleton<RequestBodies>();
        services.AddSingleton(new OwnHosts(options.Hosts)).AddSingleton(static provider =>
        {
            ServerOptions server = provider.GetService<ServerSettings>()?.Get<ServerOptions>() ?? new();
            return new RebindingGuard([new(server.AdvertisedHost), .. provider.GetServices<OwnHosts>()], IPAddress.IsLoopback(server.BindAddress));
        });
        services.AddSingleton<ForeignPageGuard>();
        services.AddSingleton<AuditReader>();
        services.AddSingleton<ResponseMemory>();
        services.AddSingleton<UnfinishedBatches>();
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
            AnswerJson.AddTo(json.SerializerOptions).NumberHandling = ApiJson.Options.NumberHandling;
        });
        services.AddOpenApi("v1", o => o.AddSchemaTransformer(new ServiceDescriptions()).AddDocumentTransformer((document, _, _) =>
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
        endpoints.Use(endpoints.Services.GetRequiredService<RebindingGuard>().ServeAsync);
        endpoints.Use(endpoints.Services.GetRequiredService<ForeignPageGuard>().ServeAsync);
        endpoints.Use(SizeParameters.ResolveAsync);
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
        RecoveryEndpoints.Map(api);
        MirrorEndpoints.Map(api);
        LoadEndpoints.Map(api);
        SplitEndpoints.Map(api);
        api.MapAudit();
        api.MapInsight();
        api.MapOffsets();
        api.MapGroups();
        QueueEndpoints.Map(api);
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

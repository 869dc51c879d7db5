using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.FrontEnds.Grpc.Admin;
using StreamHouse.FrontEnds.Grpc.Browsing;
using StreamHouse.FrontEnds.Grpc.Cluster;
using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Elasticity;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Groups;
using StreamHouse.FrontEnds.Grpc.Health;
using StreamHouse.FrontEnds.Grpc.Insight;
using StreamHouse.FrontEnds.Grpc.Inspection;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.FrontEnds.Grpc.Mirrors;
using StreamHouse.FrontEnds.Grpc.Producing;
using StreamHouse.FrontEnds.Grpc.Queues;
using StreamHouse.FrontEnds.Grpc.Recovery;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.FrontEnds.Grpc.Transactions;
using StreamHouse.Services.Auditing;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Health;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Grpc;

/// <summary>
/// The gRPC API. Its host also registers an <see cref="StreamHouse.Contracts.IBroker"/>, <see cref="StreamHouse.Services.Metrics.FrontEndMetrics"/>,
/// <see cref="AccessControl"/>, <see cref="ServerIdentity"/>, <see cref="FetchMemory"/>, <see cref="ProduceOptions"/> and <see
/// cref="ConsumeOptions"/>.
/// </summary>
internal static class GrpcApi
{
    /// <summary>Registers the API's services.</summary>
    public static IServiceCollection AddGrpcApi(this IServiceCollection services, GrpcOptions options)
    {
        services.Configure<KestrelServerOptions>(kestrel =>
        {
            kestrel.ConfigureEndpointDefaults(static listen =>
            {
                // In clear text, clients use HTTP/2 with prior knowledge.
                listen.Protocols = HttpProtocols.Http2;
                listen.UseLimits();
                listen.Use(listen.ApplicationServices.GetRequiredService<ConnectionBuffers>().ServeAsync);
                listen.Use(listen.ApplicationServices.GetRequiredService<LaneTickets>().ServeAsync);
            });
            Apply(options, kestrel.Limits);
        });

        // Only batches need large requests. A list of empty messages takes dozens of times its size once it is decoded.
        int smallBytesMax = Math.Min(options.RequestMessageBytesMax, 4 << 20);
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.RequestMessageBytesMax;
            grpc.Interceptors.Add<ErrorInterceptor>();
            grpc.Interceptors.Add<DecodedRequests>();
        })
            .AddServiceOptions<AdminService>(Guard)
            .AddServiceOptions<InspectionService>(Guard)
            .AddServiceOptions<ClusterService>(Guard)
            .AddServiceOptions<ReplicaService>(Guard)
            .AddServiceOptions<RecoveryService>(Guard)
            .AddServiceOptions<MirrorService>(Guard)
            .AddServiceOptions<ElasticityService>(Guard)
            .AddServiceOptions<ConsumerService>(Guard)
            .AddServiceOptions<GroupService>(Guard)
            .AddServiceOptions<QueueService>(Guard)
            .AddServiceOptions<InsightService>(Guard)
            .AddServiceOptions<RecordService>(Guard)
            .AddServiceOptions<SecurityService>(Guard)
            .AddServiceOptions<AuditService>(Guard)
            .AddServiceOptions<TransactionService>(Guard)
            .AddServiceOptions<ProducerService>(grpc => grpc.Interceptors.Add<RequestRights>())
            .AddServiceOptions<HealthService>(grpc => grpc.MaxReceiveMessageSize = smallBytesMax);
        services.AddGrpcReflection();
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(options);
        services.AddSingleton<ConnectionBuffers>();
        services.AddSingleton<IStartupFilter, CallCounting>();
        services.AddSingleton<DecodedRequests>();
        services.AddSingleton<LaneTickets>().AddSingleton<IAfterHandshake>(static all => all.GetRequiredService<LaneTickets>());
        services.AddSingleton<ResponseMemory>();
        services.AddSingleton<ErrorInterceptor>();
        // The health service checks readiness as /health/ready does, with the same settings.
        services.TryAddSingleton(ReadinessTimes.Default);
        services.AddSingleton<ReadinessProbe>();
        services.AddSingleton<HealthService>();
        services.AddSingleton<AdminService>();
        services.AddSingleton<InspectionService>();
        services.AddSingleton<ClusterService>();
        services.AddSingleton<ReplicaService>();
        services.AddSingleton<RecoveryService>();
        services.AddSingleton<MirrorService>();
        services.AddSingleton<ElasticityService>();
        services.AddSingleton<GroupService>();
        services.AddSingleton<QueueService>();
        services.AddSingleton<InsightService>().TryAddSingleton<FleetInsight>();
        services.AddSingleton<SecurityService>();
        services.AddSingleton<AuditReader>().AddSingleton<AuditService>();
        services.AddSingleton<TransactionService>();
        services.AddBrowsing().AddSingleton<RecordService>();
        services.AddSingleton<RequestRights>();
        services.AddSingleton<ProducerService>();
        services.AddSingleton<IServiceMethodProvider<ProducerService>>(static s => s.GetRequiredService<ProducerService>());
        services.AddSingleton<ConsumerService>();
        services.AddSingleton<IServiceMethodProvider<ConsumerService>>(static s => s.GetRequiredService<ConsumerService>());
        return services;

        void Guard(GrpcServiceOptions grpc)
        {
            grpc.MaxReceiveMessageSize = smallBytesMax;
            grpc.Interceptors.Add<RequestRights>();
        }
    }

    /// <summary>Maps the methods of the API.</summary>
    public static void MapGrpcApi(this WebApplication endpoints)
    {
        endpoints.UseGrpcGate();
        endpoints.MapGrpcService<HealthService>().WithMetadata(new WithoutLogin());
        endpoints.MapGrpcService<AdminService>();
        endpoints.MapGrpcService<InspectionService>();
        endpoints.MapGrpcService<ClusterService>();
        endpoints.MapGrpcService<ReplicaService>();
        endpoints.MapGrpcService<RecoveryService>();
        endpoints.MapGrpcService<MirrorService>();
        endpoints.MapGrpcService<ElasticityService>();
        endpoints.MapGrpcService<GroupService>();
        endpoints.MapGrpcService<InsightService>();
        endpoints.MapGrpcService<SecurityService>();
        endpoints.MapGrpcService<AuditService>().WithMetadata(new Metered(QuotaKind.FetchedBytes));
        endpoints.MapGrpcService<TransactionService>();
        endpoints.MapGrpcService<ProducerService>().WithMetadata(new Metered(QuotaKind.ProducedBytes));
        endpoints.MapGrpcService<ConsumerService>().WithMetadata(new Metered(QuotaKind.FetchedBytes));
        endpoints.MapGrpcService<RecordService>().WithMetadata(new Metered(QuotaKind.FetchedBytes));
        endpoints.MapGrpcService<QueueService>().Add(static method =>
        {
            // Settlements do not wait for the quota. Otherwise a throttled worker would lose its locks.
            if (method is RouteEndpointBuilder route && route.RoutePattern.RawText == Rpc.V1.QueueService.Receive.FullName)
            {
                method.Metadata.Add(new Metered(QuotaKind.FetchedBytes));
            }
        });
        endpoints.MapGrpcReflectionService();
    }

    /// <summary>Changes Kestrel's limits, because its defaults suit web pages and not streams of batches.</summary>
    private static void Apply(GrpcOptions options, KestrelServerLimits limits)
    {
        limits.Http2.InitialStreamWindowSize = options.StreamWindowBytes;
        limits.Http2.InitialConnectionWindowSize = options.ConnectionWindowBytes;
        limits.Http2.MaxStreamsPerConnection = options.StreamsPerConnectionMax;
        limits.Http2.MaxFrameSize = 256 * 1024;
        limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(30);
        limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
        limits.MaxRequestBodySize = null;
        limits.MaxResponseBufferSize = options.ResponseBufferBytesMax;
        // No minimum rates: streams may stay idle, and consumers may pause, for any time. Pings find dead peers.
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
    }
}

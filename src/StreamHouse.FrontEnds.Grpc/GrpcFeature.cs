using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Health;
using StreamHouse.FrontEnds.Grpc.Producing;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Grpc;

/// <summary>Registers the gRPC front end with a server.</summary>
internal static class GrpcFeature
{
    /// <summary>The whole API. Another port can serve it too.</summary>
    public static WebModule Api { get; } = new()
    {
        Register = static (services, parts) => services.AddSingleton(parts.Settings.Get<ProduceOptions>())
            .AddSingleton(parts.Settings.Get<ConsumeOptions>()).AddGrpcApi(parts.Settings.Get<GrpcOptions>()),
        Map = static app => app.MapGrpcApi(),
    };

    public static ServerBuilder AddGrpc(this ServerBuilder server) => server
        .AddSettings(OptionSection.Of<GrpcOptions>("Grpc"), OptionSection.Of<ProduceOptions>("Produce"), OptionSection.Of<ConsumeOptions>("Consume"))
        .AddListener((settings, tls) => server.PlanWeb(PortOf(settings.Get<ServerOptions>(), tls), static limits => limits.Grpc))
        .AddToPort(BoundListener.Grpc, Api with { Stopping = static services => services.GetRequiredService<HealthService>().NoteStopping() });

    private static PlannedPort PortOf(ServerOptions options, ServerTls tls) =>
        new(BoundListener.Grpc, "gRPC", "--grpc-port", new(options.BindAddress, options.GrpcPort), FrontEnd.Grpc) { Tls = tls.Grpc };
}

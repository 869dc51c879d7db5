using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Peers;

/// <summary>Registers the calls between the servers of a fleet. With TLS they have a port of their own, otherwise they use the gRPC port.</summary>
internal static class PeersFeature
{
    public static ServerBuilder AddPeers(this ServerBuilder server) => server
        .AddSettings(OptionSection.Of<PeerOptions>("Peers"))
        .AddListener((settings, tls) => tls.Peers is null ? null : server.PlanWeb(PortOf(settings, tls), static limits => limits.Peers))
        .AddToPort(BoundListener.Grpc, new WebModule { Register = Register, Map = MapAtGrpcPort })
        // The consoles of other servers call the API here.
        .AddToPort(BoundListener.Peers, GrpcFeature.Api)
        .AddToPort(BoundListener.Peers, new WebModule { Register = Register, Map = Map });

    private static PlannedPort PortOf(ServerSettings settings, ServerTls tls) => new(
        BoundListener.Peers, "peer", "--set Peers:Port", new(settings.Get<ServerOptions>().BindAddress, settings.Get<PeerOptions>().Port), FrontEnd.Grpc)
    {
        Name = "The port for other servers",
        Tls = tls.Peers,
    };

    private static void Register(IServiceCollection services, ServerParts parts)
    {
        if (parts.Settings.Get<ServerOptions>().IsDistributed)
        {
            PeerService.Register(services, parts.Get<PeerRequests>());
            services.AddSingleton(parts.Get<PeerRelay>());
        }
    }

    private static void MapAtGrpcPort(WebApplication app)
    {
        if (app.Services.GetService<PeerTls>() is { } tls)
        {
            tls.RefuseInClearText(app);
        }
        else if (app.Services.GetService<PeerService>() is not null)
        {
            Map(app);
        }
    }

    private static void Map(WebApplication app)
    {
        IEndpointConventionBuilder endpoints = app.MapGrpcService<PeerService>();
        app.Services.GetRequiredService<PeerRelay>().AddTo(endpoints);
        new PeerSecret(app.Services.GetRequiredService<AccessControl>()).Guard(endpoints, app.Services.GetRequiredService<IBroker>().Cluster);
    }
}

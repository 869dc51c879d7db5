using System.Net;
using StreamHouse.Broker.Remote;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Peers;

/// <summary>Registers the calls between the servers of a fleet. They have a port of their own.</summary>
internal static class PeersFeature
{
    public static ServerBuilder AddPeers(this ServerBuilder server, Func<ServerSettings, IPEndPoint> addressOf) => server
        .AddSettings(OptionSection.Of<PeerOptions>("Peers"))
        .AddListener((settings, tls) =>
            settings.Get<ServerOptions>().IsDistributed ? server.PlanWeb(PortOf(addressOf(settings), tls), static _ => LinkPort.ConnectionsMax) : null)
        .AddToPort(BoundListener.Grpc, new WebModule { Register = Register, Map = MapAtGrpcPort })
        // The consoles of other servers call the API here.
        .AddToPort(BoundListener.Peers, GrpcFeature.Api)
        .AddToPort(BoundListener.Peers, new WebModule { Register = Register, Map = static app => Map(app) });

    private static PlannedPort PortOf(IPEndPoint address, ServerTls tls) => new(
        BoundListener.Peers, PeerOptions.PortName, PeerOptions.PortFlag, address, FrontEnd.Grpc)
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
        if (app.Services.GetService<Peering>() is { } peering)
        {
            ClearTextPeers.Guard(Map(app), peering);
        }
    }

    private static IEndpointConventionBuilder Map(WebApplication app)
    {
        IEndpointConventionBuilder endpoints = app.MapGrpcService<PeerService>();
        app.Services.GetRequiredService<PeerRelay>().AddTo(endpoints);
        new PeerSecret(app.Services.GetRequiredService<AccessControl>()).Guard(endpoints);
        return endpoints;
    }
}

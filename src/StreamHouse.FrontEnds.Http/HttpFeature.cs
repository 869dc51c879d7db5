using StreamHouse.FrontEnds.Http.Status;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Http;

/// <summary>Registers the HTTP front end with a server.</summary>
internal static class HttpFeature
{
    public static ServerBuilder AddHttp(this ServerBuilder server) => server
        .AddSettings(OptionSection.Of<HttpApiOptions>("Http"))
        .AddListener((settings, tls) => server.PlanWeb(PortOf(settings.Get<ServerOptions>(), tls), static limits => limits.Http))
        .AddToPort(BoundListener.Http, new WebModule
        {
            Register = static (services, parts) => services.AddHttpApi(parts.Settings.Get<HttpApiOptions>()),
            Map = static app => app.MapHttpApi(),
        })
        .AddHealthPort();

    private static PlannedPort PortOf(ServerOptions options, ServerTls tls) =>
        new(BoundListener.Http, "HTTP", "--http-port", new(options.BindAddress, options.HttpPort), FrontEnd.Http) { Tls = tls.Http };
}

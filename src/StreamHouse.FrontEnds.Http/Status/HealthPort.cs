using Microsoft.AspNetCore.Server.Kestrel.Core;
using StreamHouse.Services.Features;
using StreamHouse.Services.Health;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Http.Status;

/// <summary>
/// A port in clear text that serves only the health checks. Probes of Kubernetes and Docker then need to know nothing of TLS, and no certificate.
/// </summary>
internal static class HealthPort
{
    private const string Protocol = "health";
    private const int ConnectionsMax = 64;

    /// <summary>Idle connections must not keep probes out.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    /// <summary>Registers the port. The setting <c>HealthPort</c> opens it.</summary>
    public static ServerBuilder AddHealthPort(this ServerBuilder server) => server
        .AddListener((settings, _) => PortOf(settings.Get<ServerOptions>()) is { } port ? server.PlanWeb(port, static _ => ConnectionsMax) : null)
        .AddToPort(Protocol, new WebModule
        {
            Register = static (services, _) => services.AddSingleton<ReadinessProbe>().Configure<KestrelServerOptions>(
                static kestrel => kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = IdleMax),
            Map = Map,
        });

    private static PlannedPort? PortOf(ServerOptions options) => options.HealthPort is { } port
        ? new(Protocol, Protocol, "--set HealthPort", new(options.BindAddress, port), FrontEnd.Http) { IsForProbes = true } : null;

    private static void Map(WebApplication app)
    {
        ReadinessProbe probe = app.Services.GetRequiredService<ReadinessProbe>();
        app.MapGet("/health/live", static context => StatusEndpoints.Live().ExecuteAsync(context));

        // Errors may name hosts and buckets, and anyone can connect here.
        app.MapGet("/health/ready", context => StatusEndpoints.WriteReadinessAsync(context, probe, withDetails: false));
        if (app.Services.GetService<StopProbe>() is { } stop)
        {
            app.MapGet("/health/stoppable", context => WriteStoppableAsync(context, stop));
        }
    }

    private static async Task WriteStoppableAsync(HttpContext context, StopProbe stop)
    {
        bool mayStop = await stop.MayStopAsync().WaitAsync(context.RequestAborted);
        context.Response.StatusCode = mayStop ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
    }
}

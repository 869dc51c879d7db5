using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Settings;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.Server.ConsoleHosting;

/// <summary>Registers the web console with a server. It shares the HTTP port.</summary>
internal static class ConsoleFeature
{
    public static ServerBuilder AddConsole(this ServerBuilder server) => server
        .AddSettings(OptionSection.Of<ConsoleOptions>("Console"))
        .AddToPort(BoundListener.Http, new WebModule { Register = Register, BeforeLogin = Mount });

    private static void Register(IServiceCollection services, ServerParts parts)
    {
        ConsoleOptions console = parts.Settings.Get<ConsoleOptions>();
        AccessControl access = parts.Get<AccessControl>();
        services.AddSingleton(new OwnHosts(console.Hosts));
        if (console.Enabled ?? (IPAddress.IsLoopback(parts.Settings.Get<ServerOptions>().BindAddress) || access.HasLogins))
        {
            ConsoleConnections connections = new(parts.Get<ServerIdentity>(), parts.Get<IBroker>().Cluster, parts.Find<Peering>()?.Tls);
            ConsoleHost host = new(access, console, connections, parts.Get<AuditTopic>().Name)
            {
                HasNodes = parts.Find<INodeAdmin>() is not null,
                Cluster = parts.Get<IBroker>().Cluster,
                HasBucket = Buckets.Of(parts.Settings) is not null,
            };
            services.AddSingleton(listener => new ConsoleMount(host, console, listener));
        }
    }

    private static void Mount(WebApplication app)
    {
        if (app.Services.GetService<ConsoleMount>() is { } console)
        {
            app.Use(console.ServeAsync);
        }
    }
}

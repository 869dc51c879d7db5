using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components.Forms;
using Microsoft.AspNetCore.Components.Server.Circuits;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using MudBlazor;
using MudBlazor.Services;
using StreamHouse.WebConsole.Groups;
using StreamHouse.WebConsole.Records;
using StreamHouse.WebConsole.Sessions;
using StreamHouse.WebConsole.Shell;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>The console as a web application with its own services and routes. The server creates it when the first browser comes.</summary>
public sealed class ConsoleSite : IAsyncDisposable
{
    private static readonly string[] Roots =
    [
        "/topics", "/groups", "/cluster", "/nodes", "/replicas", "/latency", "/audit", LoginEndpoints.LoginPath, LoginEndpoints.LogoutPath,
        Gate.Circuits, Assets.Root,
        "/transactions", "/users", "/acls", "/quotas", "/settings", "/mirrors", "/load", "/registry", "/recovery", "/queues",
    ];

    private readonly ServiceProvider _services;
    private readonly RequestDelegate _pipeline;

    /// <summary>Builds the application.</summary>
    /// <param name="host">The server.</param>
    /// <param name="options">The settings.</param>
    /// <param name="listener">The services of the HTTP listener. The console shares its log and its lifetime.</param>
    public ConsoleSite(IConsoleHost host, ConsoleOptions options, IServiceProvider listener)
    {
        ServiceCollection services = new();
        services.AddSingleton(host).AddSingleton(options).AddSingleton(TimeProvider.System);
        Share<ILoggerFactory>();
        Share<IConfiguration>();
        Share<IHostEnvironment>();
        Share<IWebHostEnvironment>();
        Share<IHostApplicationLifetime>();
        Share<DiagnosticListener>();
        services.AddLogging().AddMetrics().AddRouting();
        services.AddDataProtection().SetApplicationName("streamhouse").DisableAutomaticKeyGeneration();
        services.Configure<KeyManagementOptions>(keys => keys.XmlRepository = new SharedKeyRing(host.SharedKey));
        services.AddSingleton<Assets>().AddSingleton<LoginCookie>().AddSingleton<Gate>().AddScoped<ConsoleSession>();
        services.AddScoped<LastResets>().AddSingleton<EndedImports>();
        AddComponents(services);
        services.AddScoped<AntiforgeryStateProvider, NoFormTokens>();
        _services = services.BuildServiceProvider();

        ApplicationBuilder app = new(_services);
        app.Use(_services.GetRequiredService<Gate>().ServeAsync).UseRouting().UseEndpoints(Map);
        _pipeline = app.Build();

        void Share<T>()
            where T : class => services.AddSingleton(listener.GetRequiredService<T>());
    }

    /// <summary>Whether a path below <c>/</c> belongs to the console.</summary>
    public static bool Owns(PathString path) => Array.Exists(Roots, root => path.StartsWithSegments(root, StringComparison.Ordinal));

    /// <summary>Whether a request carries the cookie of a valid login.</summary>
    public async Task<bool> IsLoggedInAsync(HttpContext context) => _services.GetRequiredService<LoginCookie>().Read(context) is { } proof
        && await _services.GetRequiredService<IConsoleHost>().AdmitAsync(context, proof) is not null;

    /// <summary>Serves a request for <c>/</c> or for a path that the console <see cref="Owns"/>.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        IServiceProvider listener = context.RequestServices;
        await using AsyncServiceScope scope = _services.CreateAsyncScope();
        context.RequestServices = scope.ServiceProvider;
        context.SetEndpoint(null);
        try
        {
            await _pipeline(context);
        }
        finally
        {
            context.RequestServices = listener;
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private static void AddComponents(ServiceCollection services)
    {
        services.AddRazorComponents().AddInteractiveServerComponents(circuits =>
        {
            // A tab survives a short loss of the network. After a longer one it loads its address again.
            circuits.DisconnectedCircuitMaxRetained = 16;
            circuits.DisconnectedCircuitRetentionPeriod = TimeSpan.FromSeconds(30);
            circuits.PersistedCircuitInMemoryMaxRetained = 1;
        }).AddHubOptions(hub =>
        {
            // The text of a form's field arrives as one message. fields.js keeps it below this limit.
            hub.MaximumReceiveMessageSize = 4 << 20;
            hub.HandshakeTimeout = TimeSpan.FromSeconds(60);
            hub.KeepAliveInterval = TimeSpan.FromSeconds(5);

            // Browsers run the timers of a background tab only once a minute.
            hub.ClientTimeoutInterval = TimeSpan.FromSeconds(150);
        });
        services.AddScoped<CircuitHandler, OrderedMessages>();
        services.AddMudServices(mud =>
        {
            mud.SnackbarConfiguration.PositionClass = Defaults.Classes.Position.BottomRight;
            mud.SnackbarConfiguration.PreventDuplicates = false;
            mud.SnackbarConfiguration.ShowTransitionDuration = mud.SnackbarConfiguration.HideTransitionDuration = 0;
            mud.SnackbarConfiguration.MaximumOpacity = 100;
        });
    }

    private static void Map(IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet(Assets.Route, endpoints.ServiceProvider.GetRequiredService<Assets>().ServeAsync);
        endpoints.MapLogin();

        // Compression would let a record's author guess the page's other text.
        endpoints.MapRazorComponents<App>().AddInteractiveServerRenderMode(circuits =>
        {
            circuits.DisableWebSocketCompression = true;
            circuits.ContentSecurityFrameAncestorsPolicy = null;
        }).DisableAntiforgery();
    }
}

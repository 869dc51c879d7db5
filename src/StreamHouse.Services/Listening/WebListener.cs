using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;

namespace StreamHouse.Services.Listening;

/// <summary>Where and how a <see cref="WebListener"/> listens.</summary>
/// <param name="Name">Name of the listener for the log.</param>
/// <param name="Setting">The setting that contains the port.</param>
/// <param name="Address">Address and port.</param>
/// <param name="ConnectionsMax">Maximum open connections.</param>
internal sealed record WebEndpoint(string Name, string Setting, IPEndPoint Address, int ConnectionsMax)
{
    /// <summary>The certificates. Null for clear text.</summary>
    public ListenerTls? Tls { get; init; }

    /// <summary>A socket that is bound to the address already. The listener takes it over.</summary>
    public Socket? Socket { get; init; }

    /// <summary>Hands over the connections of a port that is shared. Null if the listener has the port to itself.</summary>
    public StreamConnections? Connections { get; init; }
}

/// <summary>A port that ASP.NET Core serves.</summary>
internal sealed class WebListener : IAsyncDisposable
{
    private readonly WebEndpoint _endpoint;
    private readonly WebApplication _app;
    private readonly BoundedTransport _transport;

    /// <param name="endpoint">Where to listen.</param>
    /// <param name="logs">The server's log.</param>
    /// <param name="register">Registers the API's services.</param>
    /// <param name="map">Maps the API's routes.</param>
    public WebListener(WebEndpoint endpoint, ILoggerFactory logs, Action<IServiceCollection> register, Action<WebApplication> map)
    {
        _endpoint = endpoint;
        // The default root is the working folder, which may be gone when the first client comes.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(
            new WebApplicationOptions { ApplicationName = "streamhouse", ContentRootPath = AppContext.BaseDirectory });
        // First, so that the API can set the defaults of the endpoint.
        register(builder.Services);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // A connection that is encrypted below HTTP can have requests with either scheme.
            kestrel.AllowAlternateSchemes = endpoint.Tls is not null || endpoint.Connections is not null;
            kestrel.Listen(endpoint.Address, listener =>
            {
                if (endpoint.Tls is { } tls)
                {
                    listener.UseTls(tls);
                }
            });
        });
        builder.Services.AddSingleton<SocketTransportFactory>();
        SocketBlocks.AddTo(builder.Services);
        if (endpoint.Socket is { } socket)
        {
            builder.Services.Configure<SocketTransportOptions>(transport => transport.CreateBoundListenSocket = _ => socket);
        }
        builder.Services.Replace(ServiceDescriptor.Singleton<IConnectionListenerFactory>(
            services => new BoundedTransport(
                endpoint.Name, endpoint.ConnectionsMax,
                endpoint.Connections ?? (IConnectionListenerFactory)services.GetRequiredService<SocketTransportFactory>(), logs)));
        builder.Services.AddRoutingCore();
        // The server has one log and handles signals itself, so replace those of the web application.
        builder.Services.Replace(ServiceDescriptor.Singleton(logs));
        builder.Services.Replace(ServiceDescriptor.Singleton<IHostLifetime, NoLifetime>());
        _app = builder.Build();
        _transport = (BoundedTransport)_app.Services.GetRequiredService<IConnectionListenerFactory>();
        endpoint.Connections?.MemoryPool = _app.Services.GetRequiredService<IMemoryPoolFactory<byte>>().Create();
        map(_app);
    }

    /// <summary>The services of the application.</summary>
    public IServiceProvider Services => _app.Services;

    /// <summary>Number of open connections.</summary>
    public int Connections => _transport.Open;

    /// <summary>Closes all connections without an answer. With <paramref name="forGood"/>, it also closes every later one.</summary>
    public void DropConnections(bool forGood) => _transport.Drop(forGood);

    /// <summary>Binds the port and starts to accept connections.</summary>
    /// <returns>The bound address.</returns>
    /// <exception cref="StartupException">The address cannot be bound.</exception>
    public async Task<IPEndPoint> StartAsync(CancellationToken ct)
    {
        try
        {
            await _app.StartAsync(ct);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw BindFailures.Explain(_endpoint.Name, _endpoint.Setting, _endpoint.Address, e);
        }
        string address = _app.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.First();
        return new IPEndPoint(_endpoint.Address.Address, BindingAddress.Parse(address).Port);
    }

    /// <summary>Stops accepting requests, and waits for those in progress until <paramref name="ct"/> is cancelled.</summary>
    public Task StopAsync(CancellationToken ct) => _app.StopAsync(ct);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

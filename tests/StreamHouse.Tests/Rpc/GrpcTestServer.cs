using System.Net;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Producing;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Rpc;

/// <summary>A gRPC server on a loopback port, hosted as in the product, and a channel to it.</summary>
internal sealed class GrpcTestServer : IAsyncDisposable
{
    private readonly WebListener _listener;

    private GrpcTestServer(WebListener listener, Uri address)
    {
        _listener = listener;
        Address = address;
        Channel = GrpcChannel.ForAddress(address);
    }

    public Uri Address { get; }

    public GrpcChannel Channel { get; }

    public IServiceProvider Services => _listener.Services;

    public int Connections => _listener.Connections;

    /// <summary>Serves the product's API for a broker.</summary>
    public static Task<GrpcTestServer> StartAsync(
        IBroker broker, GrpcOptions? options = null, ILoggerFactory? logs = null, Action<IApplicationBuilder>? configure = null,
        Action<IServiceCollection>? register = null) => StartAsync(
        services =>
        {
            services.AddSingleton(broker).AddSingleton(new FrontEndMetrics(new BrokerMetrics().Meter)).AddSingleton(new ServerIdentity("data"))
            .AddSingleton(new ProduceOptions()).AddSingleton(new ConsumeOptions()).AddGrpcApi(options ?? new GrpcOptions());
            services.AddSingleton(new FetchMemory(new KafkaOptions().FetchesBytesMax, PacedClock.Instance));
            services.AddSingleton(TestAccess.Open()).AddSingleton<TimeProvider>(PacedClock.Instance);
            register?.Invoke(services);
        },
        app =>
        {
            configure?.Invoke(app);
            app.MapGrpcApi();
        },
        logs);

    /// <summary>Serves a test's own services.</summary>
    public static async Task<GrpcTestServer> StartAsync(Action<IServiceCollection> register, Action<WebApplication> map, ILoggerFactory? logs = null)
    {
        WebListener listener = new(
            new("gRPC", "--grpc-port", new(IPAddress.Loopback, 0), 1000),
            logs ?? NullLoggerFactory.Instance,
            services =>
            {
                services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(listen => listen.Protocols = HttpProtocols.Http2));
                register(services);
            },
            map);
        return new GrpcTestServer(listener, new Uri($"http://{await listener.StartAsync(CancellationToken.None)}"));
    }

    /// <summary>Stops the server as SIGTERM does. Calls have the given time to end.</summary>
    public async Task StopAsync(int seconds = 2)
    {
        using CancellationTokenSource soon = new(TimeSpan.FromSeconds(seconds));
        await _listener.StopAsync(soon.Token);
    }

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        await StopAsync();
        await _listener.DisposeAsync();
    }
}

using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Handlers;

public sealed record Order(int Id, string City = "München");

/// <summary>A real server with the topic orders, and hosts whose handlers run on real threads.</summary>
public abstract class HandlerRig : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];
    private readonly CancellationTokenSource _patience = new(Eventually.Limit);

    protected TestServer Server { get; private set; } = null!;

    protected StreamHouseClient Client { get; private set; } = null!;

    protected Producer Producer { get; private set; } = null!;

    protected CancellationToken Ct => _patience.Token;

    /// <summary>The records whose handlers have succeeded, in that order.</summary>
    protected ConcurrentQueue<ConsumedRecord<Order>> Done { get; } = new();

    /// <summary>The handlers that their scopes have disposed of.</summary>
    protected ConcurrentBag<object> Disposed { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Server = await TestServer.StartAsync(new TestServerOptions { Topics = { ["orders"] = 2 } });
        Client = new(PatientClient.Options(Server.GrpcAddress));
        Producer = Client.CreateProducer();
    }

    public async ValueTask DisposeAsync()
    {
        await _patience.CancelAsync();
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        await Producer.DisposeAsync();
        await Client.DisposeAsync();
        await Server.DisposeAsync();
        _patience.Dispose();
        GC.SuppressFinalize(this);
    }

    protected async Task<IHost> StartAsync(
        Func<ConsumedRecord<Order>, CancellationToken, Task>? handle = null, Action<HandlerOptions>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(this, handle)).AddHealthChecks();
        builder.Services.AddStreamHouse(options => options.Addresses = [Server.GrpcAddress])
            .AddConsumer<Order, Handler>("orders", group: "billing", options =>
        {
            options.StopTimeout = Eventually.Limit;
            options.CommitInterval = TimeSpan.FromMilliseconds(20);
            options.Retry = new() { BackoffInitial = TimeSpan.FromMilliseconds(5) };
            options.Consumer = new() { Membership = new() { HeartbeatInterval = TimeSpan.FromMilliseconds(50) } };
            configure?.Invoke(options);
        });
        return await RunAsync(builder);
    }

    protected Task<IHost> StartQueueAsync(
        Func<ConsumedRecord<Order>, CancellationToken, Task>? handle = null, Action<QueueHandlerOptions>? configure = null,
        StreamHouseClient? client = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(this, handle)).AddHealthChecks();
        builder.Services.AddSingleton(client ?? Client).AddQueue<Order, Handler>("orders", group: "billing", options =>
        {
            (options.StopTimeout, options.LockDuration) = (Eventually.Limit, TimeSpan.FromHours(1));
            configure?.Invoke(options);
        });
        return RunAsync(builder);
    }

    /// <summary>Returns a client with its own clock. The test sees each request after its response, and can lose that response by throwing.</summary>
    protected StreamHouseClient Watch(TimeProvider clock, Action<object> afterCall, IRecordSerializer? serializer = null) =>
        new FaultyTransport(Server.GrpcAddress) { AfterCall = (request, _) => afterCall(request) }
            .CreateClient(PatientClient.Options(Server.GrpcAddress) with { Serializer = serializer }, clock);

    protected async Task<IHost> RunAsync(HostApplicationBuilder builder)
    {
        IHost host = builder.Build();
        await host.StartAsync(Ct);
        _hosts.Add(host);
        return host;
    }

    protected async Task SendAsync(int count, int keys, int? partition = null, int first = 0)
    {
        for (int id = first; id < first + count; id++)
        {
            await Producer.EnqueueAsync("orders", id % keys, new Order(id), partition: partition);
        }
        await Producer.FlushAsync(Ct);
    }

    protected async Task<long> CommittedAsync() => (await Client.Admin.FetchGroupOffsetsAsync("billing", ct: Ct)).Sum(offset => offset.Offset);

    protected async Task<string> DegradedAsync(IHost host)
    {
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        await Eventually.TrueAsync(async () => (await health.CheckHealthAsync(Ct)).Status == HealthStatus.Degraded);
        return (await health.CheckHealthAsync(Ct)).Entries.Single().Value.Description!;
    }

    private sealed class Handler(HandlerRig rig, Func<ConsumedRecord<Order>, CancellationToken, Task>? handle) : IRecordHandler<Order>, IDisposable
    {
        public async Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct)
        {
            await (handle?.Invoke(record, ct) ?? Task.CompletedTask);
            rig.Done.Enqueue(record);
        }

        public void Dispose() => rig.Disposed.Add(this);
    }
}

using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Kafka.Handlers;

/// <summary>A Kafka listener on a loopback port over the real engine, with a client.</summary>
internal sealed class KafkaRig : IAsyncDisposable
{
    private readonly BrokerMetrics _metrics = new();
    private readonly KafkaOptions _options;
    private TimeProvider _listenerClock = null!;
    private KafkaListener _listener = null!;
    private IPEndPoint _endpoint = null!;

    private KafkaRig(EngineRig engine, KafkaOptions options)
    {
        Engine = engine;
        _options = options;
    }

    public EngineRig Engine { get; }

    public LocalBroker Broker => Engine.Broker;

    public RawClient Client { get; private set; } = null!;

    public int Port => _endpoint.Port;

    public static async Task<KafkaRig> StartAsync(
        KafkaOptions? options = null, BrokerOptions? engine = null, TimeProvider? clock = null, TimeProvider? listenerClock = null)
    {
        listenerClock ??= PacedClock.Instance;
        KafkaRig rig = new(await EngineRig.StartAsync(engine, clock), options ?? new KafkaOptions()) { _listenerClock = listenerClock };
        rig.Open();
        return rig;
    }

    /// <summary>Restarts the engine and reconnects.</summary>
    public async Task RestartAsync()
    {
        await CloseAsync();
        await Engine.RestartAsync();
        Open();
    }

    public RawClient Connect() => RawClient.Connect(_endpoint, "test");

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await Engine.DisposeAsync();
        _metrics.Dispose();
    }

    private void Open()
    {
        _listener = KafkaFrontEnd.Create(
            Engine.Broker, TestAccess.Open(),
            new FrontEndMetrics(_metrics.Meter), new BackgroundLoops(_metrics.BackgroundLoopFailed, TimeProvider.System, NullLogger.Instance),
            _listenerClock, _options,
            [new KafkaEndpoint("internal", new IPEndPoint(IPAddress.Loopback, 0), null, null)], NullLoggerFactory.Instance);
        _endpoint = _listener.Start()[0].Endpoint;
        Client = Connect();
    }

    private async Task CloseAsync()
    {
        Client.Dispose();
        await _listener.DisposeAsync();
    }
}

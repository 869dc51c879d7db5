using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Tls;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>The real engine behind a Kafka listener on a free loopback port.</summary>
internal sealed class ListenerRig : IAsyncDisposable
{
    private readonly BrokerMetrics _metrics;
    private readonly List<RawClient> _clients = [];
    private readonly MeterListener _counters = new();
    private long _rejected;
    private long _waitingFetches;

    private ListenerRig(EngineRig engine, BrokerMetrics metrics, KafkaListener listener, IReadOnlyList<(string Name, IPEndPoint Endpoint)> endpoints)
    {
        Engine = engine;
        _metrics = metrics;
        Listener = listener;
        Endpoints = endpoints;
        _counters.InstrumentPublished = (instrument, counters) =>
        {
            if (instrument.Meter == metrics.Meter && instrument.Name == "streamhouse.kafka.connections.rejected")
            {
                counters.EnableMeasurementEvents(instrument);
            }
            else if (instrument.Meter == engine.Metrics.Meter && instrument.Name == "streamhouse.waiting.fetches")
            {
                counters.EnableMeasurementEvents(instrument);
            }
        };
        _counters.SetMeasurementEventCallback<long>(
            (instrument, count, _, _) => Interlocked.Add(ref instrument.Meter == metrics.Meter ? ref _rejected : ref _waitingFetches, count));
        _counters.Start();
    }

    /// <summary>Number of connections closed because of their clients.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    public long WaitingFetches => Volatile.Read(ref _waitingFetches);

    /// <summary>The clock of the listener's time limits. The engine has another one.</summary>
    public ManualTimeProvider Clock => (ManualTimeProvider)Listener.Services.Clock;

    public Meter Meter => _metrics.Meter;

    public EngineRig Engine { get; }

    public KafkaListener Listener { get; }

    public IReadOnlyList<(string Name, IPEndPoint Endpoint)> Endpoints { get; }

    public IPEndPoint Endpoint => Endpoints[0].Endpoint;

    public static Task<ListenerRig> StartAsync(KafkaOptions? options = null, BrokerOptions? broker = null, params KafkaEndpoint[] endpoints) =>
        StartAsync(NullLoggerFactory.Instance, options, broker, endpoints);

    public static async Task<ListenerRig> StartAsync(
        ILoggerFactory logs, KafkaOptions? options = null, BrokerOptions? broker = null, params KafkaEndpoint[] endpoints)
    {
        EngineRig engine = await EngineRig.StartAsync(broker);
        BrokerMetrics metrics = new();
        if (endpoints.Length == 0)
        {
            endpoints = [Loopback("internal")];
        }
        TimeSpan endless = TimeSpan.FromMilliseconds(RawClient.EndlessMs);
        options ??= new KafkaOptions { TlsHandshakeTimeout = endless };
        KafkaListener listener = KafkaFrontEnd.Create(
            engine.Broker, TestAccess.Open(),
            new FrontEndMetrics(metrics.Meter), new BackgroundLoops(metrics.BackgroundLoopFailed, TimeProvider.System, NullLogger.Instance),
            new ManualTimeProvider(), options with { FetchWaitMax = endless }, endpoints, logs);
        return new ListenerRig(engine, metrics, listener, listener.Start());
    }

    public static KafkaEndpoint Loopback(string name, string? host = null, int? port = null, ListenerTls? tls = null) =>
        new(name, new IPEndPoint(IPAddress.Loopback, 0), host, port, tls);

    public async Task<RawClient> ConnectAsync()
    {
        RawClient client = await RawClient.ConnectAsync(Endpoint);
        _clients.Add(client);
        return client;
    }

    public Task<TopicDescription> CreateTopicAsync(string name = "t", int partitions = 1) => Engine.CreateTopicAsync(name, partitions);

    /// <summary>Waits until the listener has <paramref name="count"/> connections.</summary>
    public Task WaitForConnectionsAsync(int count) => Eventually.TrueAsync(() => Listener.Connections == count);

    /// <summary>Moves the clock until the task ends. The steps are too small to reach a default limit of the listener.</summary>
    public async Task AdvanceDuringAsync(Task task)
    {
        await Eventually.TrueAsync(() =>
        {
            Clock.Advance(TimeSpan.FromMilliseconds(50));
            return task.IsCompleted;
        });
        await task;
    }

    /// <summary>Checks that the server still serves other connections.</summary>
    public async Task ShouldStillServeAsync()
    {
        using RawClient other = await RawClient.ConnectAsync(Endpoint);
        ApiVersionsResponse versions = await other.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        versions.ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RawClient client in _clients)
        {
            client.Dispose();
        }
        await Listener.DisposeAsync();
        await Engine.DisposeAsync();
        _counters.Dispose();
        _metrics.Dispose();
    }
}

using System.Globalization;
using StreamHouse.Broker;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Services.Starting;
using StreamHouse.Testing.Faults;
using StreamHouse.Testing.Reading;
using StreamHouse.Testing.Resources;

namespace StreamHouse.Testing;

/// <summary>
/// The real StreamHouse server inside a test's process, on free ports of the loopback address. Kafka's clients and StreamHouse's own connect to it as
/// to any other server. Servers share nothing, so tests can run side by side. Thread-safe.
/// </summary>
public sealed class TestServer : IAsyncDisposable
{
    private static readonly TimeSpan UploadWaitMax = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly StreamHouseServerOptions _options;
    private readonly TimeProvider _engineClock;
    private readonly TestData _data;
    private readonly AppendFaults _faults = new();
    private readonly ReservedPorts _ports = new();
    private readonly RecordInbox _inbox;
    private volatile StreamHouseServer? _server;
    private volatile IBroker? _broker;
    private ServerEndpoints? _endpoints;
    private int _grpcPort;
    private bool _isDisposed;

    private TestServer(TestServerOptions options, TimeProvider? engineClock)
    {
        _options = TestSettings.Of(options);
        _engineClock = engineClock ?? Clock;
        Clock.BeforeAdvance = () => UploadTailsAsync().GetAwaiter().GetResult();
        _inbox = new RecordInbox(() => TestSettings.ClientOf(options, GrpcAddress));
        _data = new TestData(options.Storage == TestStorage.Memory, _engineClock);
        if (_data.Folder is { } folder)
        {
            _options.Settings["DataDir"] = folder;
        }
    }

    /// <summary>The value for Kafka's <c>bootstrap.servers</c>. It stays the same after a restart, as all addresses do.</summary>
    public string BootstrapServers => _endpoints!.Kafka;

    /// <summary>The URL for <c>StreamHouseClient</c> and <c>streamctl</c>.</summary>
    public string GrpcAddress => _endpoints!.Grpc;

    /// <summary>The URL of the HTTP API.</summary>
    public string HttpAddress => _endpoints!.Http;

    /// <summary>The temporary folder. Null for a server in memory.</summary>
    public string? DataFolder => _data.Folder;

    /// <summary>The server's clock. A test can move it forward. Its .NET clients follow it with timestamps and handlers' waits.</summary>
    public TestClock Clock { get; } = new();

    internal IBroker? Broker => _broker;

    internal Contracts.Schemas.ILinkedSchemas? LinkedSchemas => _server?.Running.LinkedSchemas;

    /// <summary>Starts a server in memory. Clients can connect when the task has completed.</summary>
    public static Task<TestServer> StartAsync(CancellationToken cancellationToken = default) => StartAsync(new TestServerOptions(), cancellationToken);

    /// <summary>Starts a server. Clients can connect when the task has completed.</summary>
    /// <exception cref="StreamHouseServerException">A setting is invalid. The message lists all errors.</exception>
    /// <exception cref="ArgumentException">A topic cannot be created, or a setting names a store.</exception>
    public static Task<TestServer> StartAsync(TestServerOptions options, CancellationToken cancellationToken = default) =>
        StartAsync(options, engineClock: null, cancellationToken);

    /// <summary>Starts a server that uses <paramref name="engineClock"/>, if given, in place of <see cref="Clock"/>.</summary>
    internal static async Task<TestServer> StartAsync(TestServerOptions options, TimeProvider? engineClock, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        TestServer server = new(options, engineClock);
        try
        {
            await server.RestartAsync(cancellationToken).ConfigureAwait(false);
            if (options.ApplyFile is not null && server._server!.Running.NotApplied is [_, ..] problems)
            {
                throw new StreamHouseServerException(ExitCode.InvalidConfiguration, string.Join(' ', problems));
            }
            foreach ((string name, int partitions) in options.Topics)
            {
                await server.CreateTopicAsync(name, partitions, cancellationToken).ConfigureAwait(false);
            }
            return server;
        }
        catch
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a topic with the default settings. It needs no login.</summary>
    /// <exception cref="ArgumentException">The name or the number is invalid, or the topic exists.</exception>
    /// <exception cref="InvalidOperationException">The server is stopped.</exception>
    public async Task CreateTopicAsync(string name, int partitions = 1, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed), this);
        IBroker broker = _broker ?? throw new InvalidOperationException("The server is stopped.");
        try
        {
            await Task.Run(() => broker.TopicAdmin.CreateAsync(name, partitions, durability: null, TopicConfig.Default, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (BrokerException e) when (!e.Code.IsRetriable())
        {
            throw new ArgumentException(e.Message, e.Code == BrokerErrorCode.InvalidPartitions ? nameof(partitions) : nameof(name), e);
        }
    }

    /// <summary>
    /// Waits up to 30 seconds for the next record of a topic that is a <typeparamref name="T"/>. The first call starts at the topic's first record,
    /// and no record is returned twice. Records of other types stay for the calls that ask for them. The topic may be created later.
    /// </summary>
    /// <exception cref="TimeoutException">No such record has come. The message says what the topic has instead.</exception>
    /// <exception cref="UnreadableRecordException">The next record cannot be deserialized. The next call continues after it.</exception>
    public Task<ConsumedRecord<T>> NextAsync<T>(string topic, CancellationToken cancellationToken = default) =>
        NextAsync<T>(topic, TimeSpan.FromSeconds(30), cancellationToken);

    /// <summary>Like <see cref="NextAsync{T}(string, CancellationToken)"/>, but waits for the given time, on the system's clock.</summary>
    public Task<ConsumedRecord<T>> NextAsync<T>(string topic, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return _inbox.NextAsync<T>(topic, timeout, cancellationToken);
    }

    /// <summary>
    /// Waits until a host's handlers have finished all records that are due, with their retries, and the records that they write for each other.
    /// </summary>
    /// <param name="services">The services of the host that calls <c>AddConsumer</c> or <c>AddQueue</c>.</param>
    /// <param name="timeout">The longest wait, on the system's clock. Null for 30 seconds.</param>
    /// <exception cref="TimeoutException">Records are left. The message names their groups.</exception>
    public Task WaitForHandlersAsync(IServiceProvider services, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(services);
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed), this);
        return HandlerWait.RunAsync(services, timeout ?? TimeSpan.FromSeconds(30), cancellationToken);
    }

    /// <summary>Closes the present connections of all clients, as a failing network does. Clients can connect again at once.</summary>
    public void DropConnections() => _server?.Running.DropConnections();

    /// <summary>Makes appends fail until the result is disposed. It holds for all protocols, and also after a restart.</summary>
    /// <param name="failure">What the producer sees.</param>
    /// <param name="topic">The topic. Null for all.</param>
    /// <param name="times">The number of batches that fail. Null for no limit.</param>
    public AppendFault FailAppends(AppendFailure failure = AppendFailure.Retriable, string? topic = null, int? times = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(times ?? 1, nameof(times));
        return Enum.IsDefined(failure) ? new AppendFault(_faults, new FaultRule(topic, failure, times)) : throw new ArgumentOutOfRangeException(nameof(failure));
    }

    /// <summary>Makes appends wait until the result is disposed. They are then stored in their order. A stop of the server refuses them.</summary>
    /// <param name="topic">The topic. Null for all.</param>
    public AppendFault HoldAppends(string? topic = null) => new(_faults, new FaultRule(topic, failure: null, times: null));

    /// <summary>Stops the server cleanly, and keeps its data. Clients cannot connect until <see cref="RestartAsync"/>.</summary>
    /// <exception cref="StreamHouseServerException">The server had failed.</exception>
    public Task StopAsync(CancellationToken cancellationToken = default) => TakeTurnAsync(
        async () =>
        {
            await UploadTailsAsync().ConfigureAwait(false);
            await StopServerAsync().ConfigureAwait(false);
        },
        cancellationToken);

    /// <summary>Stops the server if it runs, and starts it again with its data and on the same ports.</summary>
    public Task RestartAsync(CancellationToken cancellationToken = default) => TakeTurnAsync(
        async () =>
        {
            await StopServerAsync().ConfigureAwait(false);
            await StartServerAsync(cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    /// <summary>Closes all connections, stops the server, and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!Interlocked.Exchange(ref _isDisposed, true))
            {
                StreamHouseClient.TestClocks.TryRemove(_grpcPort, out _);
                await _inbox.DisposeAsync().ConfigureAwait(false);
                DropConnections();
                await StopServerAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _faults.End();
                _ports.Dispose();
                await _data.DisposeAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    private static string PortOf(string address) => ReservedPorts.EndPointOf(address).Port.ToString(CultureInfo.InvariantCulture);

    // Retention counts from a record's upload. Without this, a jump of the clock would come first, and the records would stay young.
    private async Task UploadTailsAsync()
    {
        if (_broker is LocalBroker broker)
        {
            await Task.Run(() => broker.FlushAllAsync(CancellationToken.None))
                .WaitAsync(UploadWaitMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task TakeTurnAsync(Func<Task> change, CancellationToken ct)
    {
        await _turn.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            await change().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task StartServerAsync(CancellationToken ct)
    {
        IBroker? broker = null;
        Surroundings Change(Surroundings host) => host with
        {
            Clock = _engineClock,
            OpenStores = _data.Folder is null ? _data.OpenInMemoryAsync : null,
            WrapBroker = real => new FaultyBroker(broker = real, _faults),
        };

        _ports.PrepareStart(_options.Settings);
        _faults.Open();
        _server = await StreamHouseServer.StartAsync(_options, Change, ct).ConfigureAwait(false);
        (_broker, _endpoints) = (broker, _server.Endpoints);
        _grpcPort = ReservedPorts.EndPointOf(GrpcAddress).Port;
        StreamHouseClient.TestClocks[_grpcPort] = Clock;
        (_options.Settings["KafkaPort"], _options.Settings["GrpcPort"], _options.Settings["HttpPort"]) =
            (PortOf(BootstrapServers), PortOf(GrpcAddress), PortOf(HttpAddress));
    }

    private async Task StopServerAsync()
    {
        if (_server is not { } server)
        {
            return;
        }
        (_server, _broker) = (null, null);
        _faults.Close();
        try
        {
            await server.StopAsync().ConfigureAwait(false);
        }
        finally
        {
            _ports.Reserve(BootstrapServers, GrpcAddress, HttpAddress);
        }
    }
}

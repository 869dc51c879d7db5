using System.Net;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Users;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>When the time limits of requests and logins begin. The listener's clock moves only when a test moves it.</summary>
public sealed class TimeLimitTests : IAsyncLifetime
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(8);
    private static readonly SaslHandshakeRequest Handshake = new() { Mechanism = "PLAIN" };
    private static readonly SaslAuthenticateRequest Password = new() { AuthBytes = [.. "\0admin\0admin-secret"u8] };

    private readonly ManualTimeProvider _clock = new();
    private readonly LogLines _log = new();
    private readonly List<RawClient> _clients = [];
    private EngineRig _engine = null!;
    private AccessControl _access = null!;
    private KafkaListener _listener = null!;
    private IPEndPoint _endpoint = null!;

    public async ValueTask InitializeAsync()
    {
        _clock.Advance(Pause);
        _engine = await EngineRig.StartAsync();
        await _engine.CreateTopicAsync("t");
        _access = TestAccess.Create(new SecurityOptions { Logins = true, SessionLifetime = TimeSpan.FromHours(1) }, clock: _clock);
        await _access.StartAsync(isInFleet: false, TestAccess.Loops(), CancellationToken.None);
        await _access.Rules.ChangeAsync(
            (_, changes) => changes.Put(User.WithPassword("admin", "admin-secret") with { IsSuper = true }), CancellationToken.None);
        _listener = KafkaFrontEnd.Create(
            _engine.Broker, _access, new FrontEndMetrics(_engine.Metrics.Meter), TestAccess.Loops(), _clock,
            new KafkaOptions { TransferTimeout = TimeSpan.MaxValue }, [ListenerRig.Loopback("internal")], _log);
        _endpoint = _listener.Start()[0].Endpoint;
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _listener.DisposeAsync();
        await _access.DisposeAsync();
        await _engine.DisposeAsync();
    }

    [Fact]
    public async Task Each_step_of_a_login_has_its_own_time()
    {
        RawClient slow = await ConnectAsync(), silent = await ConnectSilentlyAsync();

        _clock.Advance(Pause);
        (await slow.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(Handshake, 1)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        _clock.Advance(Pause);
        await silent.ShouldBeClosedAsync();

        (await slow.CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(Password, 1)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        _log.All.ShouldHaveSingleItem().ShouldContain("Security:LoginTimeout");
    }

    [Fact]
    public async Task Client_that_stops_in_the_middle_of_its_login_is_closed()
    {
        RawClient client = await ConnectAsync();
        (await client.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(Handshake, 1)).ErrorCode.ShouldBe(KafkaErrorCode.None);

        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            return _log.All.Length > 0;
        });

        await client.ShouldBeClosedAsync();
        _log.All.ShouldHaveSingleItem().ShouldContain("Security:LoginTimeout");
    }

    [Fact]
    public async Task Client_cannot_put_off_its_login_with_unknown_versions()
    {
        RawClient client = await ConnectAsync();
        byte[] unknown = [0, 0, 0, 8, 0, 18, 0, 99, 0, 0, 0, 1];
        for (int i = 0; i < 5; i++)
        {
            await client.SendAsync(unknown);
            (await client.ReceiveAsync<ApiVersionsResponse>(0)).Response.ErrorCode.ShouldBe(KafkaErrorCode.UnsupportedVersion);
        }

        await client.SendAsync(unknown);

        await client.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Login_that_is_repeated_behind_a_waiting_request_is_not_late()
    {
        RawClient client = await LogInAsync(), silent = await ConnectSilentlyAsync();
        _engine.Log.Close();
        await client.BeginAsync([.. Produce(timeoutMs: 60_000), .. RawClient.Frame(Handshake, 1, 2)]);

        _clock.Advance(2 * Pause);
        await silent.ShouldBeClosedAsync();
        _engine.Log.Open();

        (await ProducedAsync(client)).ShouldBe(KafkaErrorCode.None);
        await client.ReceiveAsync<SaslHandshakeResponse>(1);
        (await client.CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(Password, 1)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Timeout_of_a_produce_request_begins_when_the_one_before_has_ended()
    {
        RawClient client = await LogInAsync();
        _engine.Log.Close();
        await client.BeginAsync([.. Produce(timeoutMs: 5000), .. Produce(timeoutMs: 5000), .. Produce(timeoutMs: 5000)]);

        _clock.Advance(TimeSpan.FromSeconds(6));
        (await ProducedAsync(client)).ShouldBe(KafkaErrorCode.RequestTimedOut);
        _clock.Advance(TimeSpan.FromSeconds(6));
        (await ProducedAsync(client)).ShouldBe(KafkaErrorCode.RequestTimedOut);
        _engine.Log.Open();

        (await ProducedAsync(client)).ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Fetch_begins_when_the_produce_request_before_it_has_ended()
    {
        RawClient client = await LogInAsync(), other = await LogInAsync();
        _engine.Log.Close();
        await client.BeginAsync([.. Produce(timeoutMs: 60_000), .. RawClient.Frame(RawClient.FetchOf("t", 0), 12, 2)]);
        (await other.FetchAsync(RawClient.FetchOf("t", 0))).Responses[0].Partitions[0].HighWatermark.ShouldBe(0);

        _engine.Log.Open();

        (await ProducedAsync(client)).ShouldBe(KafkaErrorCode.None);
        (await client.ReceiveAsync<FetchResponse>(12)).Response.Responses[0].Partitions[0].HighWatermark.ShouldBe(1);
    }

    private static byte[] Produce(int timeoutMs) => RawClient.Frame(RawClient.ProduceOf("t", EngineRig.Batch(["x"]), timeoutMs: timeoutMs), 9, 1);

    private static async Task<KafkaErrorCode> ProducedAsync(RawClient client) =>
        (await client.ReceiveAsync<ProduceResponse>(9)).Response.Responses[0].PartitionResponses[0].ErrorCode;

    private async Task<RawClient> ConnectAsync()
    {
        RawClient client = await RawClient.ConnectAsync(_endpoint);
        _clients.Add(client);
        await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        return client;
    }

    // This client's time has begun when the method returns. That of a client with a response begins a moment after the response has left.
    private async Task<RawClient> ConnectSilentlyAsync()
    {
        RawClient client = await RawClient.ConnectAsync(_endpoint);
        _clients.Add(client);
        await Eventually.TrueAsync(() => _listener.ConnectionsOf("internal") == _clients.Count);
        return client;
    }

    private async Task<RawClient> LogInAsync()
    {
        RawClient client = await ConnectAsync();
        (await client.LogInAsync("admin", "admin-secret")).ErrorCode.ShouldBe(KafkaErrorCode.None);
        return client;
    }
}

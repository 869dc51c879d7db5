using System.Net.Security;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

public sealed class TlsTests : FolderTest
{
    [Fact]
    public async Task Produce_and_fetch_work_inside_TLS()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(
            null, null, ListenerRig.Loopback("internal"), ListenerRig.Loopback("secure", tls: CreateTls()));
        await rig.CreateTopicAsync();
        using RawClient client = await RawClient.ConnectAsync(rig.Endpoints[1].Endpoint, SecureAsync);

        for (int i = 0; i < 5; i++)
        {
            (await client.ProduceAsync("t", EngineRig.Batch([new string('x', 200_000)]))).BaseOffset.ShouldBe(i);
        }
        FetchResponse response = await client.FetchAsync(RawClient.FetchOf("t", 0, maxBytes: 10 << 20, partitionMaxBytes: 10 << 20));
        response.Responses[0].Partitions[0].Records!.Length.ShouldBeGreaterThan(1_000_000);

        RawClient plain = await rig.ConnectAsync();
        (await plain.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None, "the other listener speaks clear text");
    }

    [Fact]
    public async Task Clear_text_at_a_TLS_listener_closes_that_connection()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(
            null, null, ListenerRig.Loopback("internal", tls: CreateTls()));
        RawClient client = await rig.ConnectAsync();

        await client.SendAsync(new ApiVersionsRequest(), 0, 1);

        await client.ShouldBeClosedAsync();
        using RawClient secure = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);
        (await secure.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Handshake_that_does_not_come_is_not_waited_for_for_ever()
    {
        KafkaOptions options = new() { TlsHandshakeTimeout = TimeSpan.FromMilliseconds(200) };
        await using ListenerRig rig = await ListenerRig.StartAsync(options, null, ListenerRig.Loopback("internal", tls: CreateTls()));
        RawClient client = await rig.ConnectAsync();

        await client.ShouldBeClosedAsync();
        await rig.WaitForConnectionsAsync(0);
    }

    [Theory]
    [InlineData("split")]
    [InlineData("stop")]
    [InlineData("bad request")]
    [InlineData("refusal without acks")]
    public async Task A_planned_close_resets_no_client_that_writes_on(string cause)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(null, null, ListenerRig.Loopback("internal", tls: CreateTls()));
        using RawClient client = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);

        await PlannedCloseTests.WriteOnAfterTheEndAsync(rig, client, cause);
    }

    [Fact]
    public async Task A_stop_in_the_middle_of_a_record_still_acknowledges_a_stored_batch()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(null, null, ListenerRig.Loopback("internal", tls: CreateTls()));
        await rig.CreateTopicAsync();
        using RawClient client = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);
        rig.Engine.Log.Close();
        await client.BeginAsync(RawClient.Produce("t", Engine.EngineRig.Batch(["a"]), 1));
        client.Socket.Send([23, 3, 3, 1, 0, 1]);
        using RawClient idle = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);
        await idle.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);

        Task stopping = rig.Listener.StopAsync(CancellationToken.None);
        await idle.ShouldBeClosedAsync();
        rig.Engine.Log.Open();

        (await client.ReceiveAsync<ProduceResponse>(9)).CorrelationId.ShouldBe(1);
        await client.ShouldBeClosedAsync();
        await stopping.WaitAsync(Eventually.Limit, Ct);
    }

    [Fact]
    public async Task A_stop_answers_a_waiting_fetch_and_ends_handshakes_and_half_sent_records()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(null, null, ListenerRig.Loopback("internal", tls: CreateTls()));
        await rig.CreateTopicAsync();
        RawClient silent = await rig.ConnectAsync();
        using RawClient half = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);
        half.Socket.Send([23, 3, 3, 1, 0, 1]);
        using RawClient waiting = await RawClient.ConnectAsync(rig.Endpoint, SecureAsync);
        await waiting.BeginAsync(RawClient.Frame(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), 12, 1));

        await rig.Listener.StopAsync(CancellationToken.None).WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

        (await waiting.ReceiveAsync<FetchResponse>(12)).CorrelationId.ShouldBe(1);
        await waiting.ShouldBeClosedAsync();
        await silent.ShouldBeClosedAsync();
        await rig.WaitForConnectionsAsync(0);
    }

    [Fact]
    public void Certificate_that_cannot_be_read_stops_the_start()
    {
        string missing = Path.Combine(Folder, "missing.pem");

        Should.Throw<StartupException>(() => Open(missing, "")).Message.ShouldContain(missing);
    }

    private static async Task<Stream> SecureAsync(Stream plain)
    {
        SslStream stream = new(plain, false, (_, certificate, _, _) => certificate!.Subject == "CN=localhost");
        await stream.AuthenticateAsClientAsync("localhost");
        return stream;
    }

    private static ListenerTls Open(string certificate, string key) => new("Kafka", new(certificate, key, ""), TimeProvider.System, new LogLines());

    private ListenerTls CreateTls()
    {
        using TestAuthority authority = new(Folder, "authority");
        (string certificate, string key) = authority.Issue("localhost");
        return Open(certificate, key);
    }
}

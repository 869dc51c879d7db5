using System.Net;
using Microsoft.Extensions.Logging;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

public sealed class LimitTests
{
    [Fact]
    public async Task Connections_above_the_limit_are_closed_at_once_and_room_is_used_again()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { ConnectionsMax = 2 });
        RawClient first = await rig.ConnectAsync();
        await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(2);

        RawClient third = await rig.ConnectAsync();
        await third.ShouldBeClosedAsync();
        first.Dispose();
        await rig.WaitForConnectionsAsync(1);

        await rig.ShouldStillServeAsync();
    }

    [Fact]
    public async Task Connections_of_one_address_have_a_limit_of_their_own()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { ConnectionsPerAddressMax = 1 });
        await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(1);

        RawClient second = await rig.ConnectAsync();

        await second.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Idle_connections_are_closed_but_not_those_that_wait_for_an_answer()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { IdleTimeout = TimeSpan.FromMilliseconds(400) });
        var topic = await rig.CreateTopicAsync();
        RawClient waiting = await rig.ConnectAsync();
        await waiting.BeginAsync(RawClient.Frame(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), 12, 3));
        RawClient idle = await rig.ConnectAsync();

        await rig.AdvanceDuringAsync(idle.ShouldBeClosedAsync());
        await rig.Engine.AppendAsync(topic, "a");

        (await waiting.ReceiveAsync<FetchResponse>(12)).CorrelationId.ShouldBe(3);
        rig.Rejected.ShouldBe(0, "being idle is no fault");
    }

    [Fact]
    public async Task Request_above_the_limit_is_logged_once_a_minute_with_its_client_and_the_setting()
    {
        LogLines log = new() { LevelMin = LogLevel.Trace };
        await using ListenerRig rig = await ListenerRig.StartAsync(log, new KafkaOptions { RequestBytesMax = 1 << 20 });
        byte[] request = RawClient.Produce("t", new byte[2 << 20], 1);
        for (int i = 0; i < 2; i++)
        {
            RawClient client = await rig.ConnectAsync();
            await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new() { ClientSoftwareName = "test", ClientSoftwareVersion = "1.2" }, 3);
            try
            {
                await client.SendAsync(request);
            }
            catch (IOException)
            {
                // The server closes the connection once it has read the size.
            }
            await client.ShouldBeClosedAsync();
        }
        await rig.WaitForConnectionsAsync(0);

        string line = log.Lines.Where(l => l.Level == LogLevel.Warning).ShouldHaveSingleItem().Text;
        line.ShouldContain("(test 1.2)");
        line.ShouldContain($"{request.Length - 4} bytes");
        line.ShouldContain("Kafka:RequestBytesMax");
    }

    [Fact]
    public async Task Batch_that_fits_into_a_request_but_not_into_its_topic_is_refused_at_once()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();

        ProduceResponse.Partition refused = await client.ProduceAsync("t", EngineRig.Batch([new string('x', 40 << 20)]));

        refused.ErrorCode.ShouldBe(KafkaErrorCode.MessageTooLarge);
        (await client.ProduceAsync("t", EngineRig.Batch(["small"]))).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Client_is_told_the_address_of_the_listener_it_came_through()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(
            null, null, ListenerRig.Loopback("internal"), ListenerRig.Loopback("external", "streams.example", 29092), ListenerRig.Loopback("named", "other.example"));

        (await BrokerOf(rig.Endpoints[0].Endpoint)).ShouldBe(("127.0.0.1", rig.Endpoints[0].Endpoint.Port));
        (await BrokerOf(rig.Endpoints[1].Endpoint)).ShouldBe(("streams.example", 29092));
        (await BrokerOf(rig.Endpoints[2].Endpoint)).ShouldBe(("other.example", rig.Endpoints[2].Endpoint.Port));
    }

    [Fact]
    public async Task Thousands_of_idle_connections_hold_no_buffers()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        const int Count = 500;
        List<RawClient> clients = [];
        for (int i = 0; i < Count; i++)
        {
            RawClient client = await rig.ConnectAsync();
            clients.Add(client);
        }
        foreach (RawClient client in clients)
        {
            await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        }
        long held = rig.Engine.Broker.Buffers.Bytes;

        await rig.WaitForConnectionsAsync(Count);

        held.ShouldBeLessThan(16 << 20, "each connection would need 64 KiB if it held on to its buffer");
    }

    private static async Task<(string Host, int Port)> BrokerOf(IPEndPoint listener)
    {
        using RawClient client = await RawClient.ConnectAsync(listener);
        MetadataResponse response = await client.CallAsync<MetadataRequest, MetadataResponse>(new() { Topics = null }, 12);
        return (response.Brokers.Single().Host, response.Brokers.Single().Port);
    }
}

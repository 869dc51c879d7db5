using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.Tests.KafkaListening;

public sealed class StalledListingTests
{
    private const int Partitions = 4000;

    // Linux takes a few megabytes for each client, before a send stalls.
    private const int Requests = 60;

    [Fact]
    public async Task Clients_that_never_read_their_metadata_are_closed_when_it_fills_the_memory()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { FetchesBytesMax = 1 << 20 });
        await rig.CreateTopicAsync(partitions: Partitions);
        byte[] request = RawClient.Frame(new MetadataRequest { Topics = null }, 12, 1);
        byte[] requests = [.. Enumerable.Repeat(request, Requests).SelectMany(bytes => bytes)];

        for (int i = 0; i < 8; i++)
        {
            RawClient stalled = await rig.ConnectAsync();
            stalled.Socket.ReceiveBufferSize = 4096;
            await stalled.SendAsync(requests);
        }

        // The clock stands still, so no time limit closes them.
        await Eventually.TrueAsync(() => rig.Rejected >= 4);
        RawClient reader = await rig.ConnectAsync();
        MetadataResponse response = await reader.CallAsync<MetadataRequest, MetadataResponse>(new() { Topics = null }, 12);
        response.Topics.ShouldHaveSingleItem().Partitions.Length.ShouldBe(Partitions);
    }

    [Fact]
    public async Task A_listing_is_made_only_after_the_earlier_responses_have_left()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();
        byte[] fetch = RawClient.Frame(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), 12, 1);
        await client.BeginAsync([.. fetch, .. RawClient.Frame(new MetadataRequest { Topics = null }, 12, 2)]);

        await rig.CreateTopicAsync("later");
        await rig.Engine.AppendAsync(rig.Engine.Broker.Topics.Find("t")!, "ends the fetch");

        await client.ReceiveAsync<FetchResponse>(12);
        (await client.ReceiveAsync<MetadataResponse>(12)).Response.Topics.Select(topic => topic.Name).ShouldContain("later");
    }
}

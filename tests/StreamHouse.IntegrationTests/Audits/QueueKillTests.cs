using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

public sealed class QueueKillTests : FolderTest
{
    [Fact]
    public async Task A_record_that_kills_the_server_becomes_a_letter_and_a_finished_one_stays_finished()
    {
        await UntilKilledAsync(async client =>
        {
            await CreateAsync(client);
            ReceivedRecord good = await ReceiveAsync(client, TimeSpan.FromHours(1));
            (await ReceiveAsync(client, TimeSpan.FromMilliseconds(100))).Record.Offset.ShouldBe(1);
            (await client.Queues.AcknowledgeAsync("jobs", "g", [good.Receipt], Ct))[0].Error.ShouldBeNull();
        });
        await UntilKilledAsync(async client => (await ReceiveAsync(client, TimeSpan.FromSeconds(1))).Deliveries.ShouldBe(2));

        await UntilKilledAsync(async client =>
        {
            QueueInfo queue = await Eventually.ValueAsync(() => client.Queues.DescribeAsync("jobs", "g", Ct), q => q.Counts.Dead == 1);
            queue.Counts.Lag.ShouldBe(0);
            (await client.Queues.CreateAsync("dead", "reader", ct: Ct)).Counts.Ready.ShouldBePositive();
        });
    }

    private static async Task CreateAsync(StreamHouseClient client)
    {
        Dictionary<string, string> optIn = new() { ["errors.deadletterqueue.group.enable"] = "true" };
        Dictionary<string, string> settings = new() { ["share.delivery.count.limit"] = "2", ["errors.deadletterqueue.topic.name"] = "dead" };
        await client.Admin.CreateTopicAsync(new NewTopic("jobs") { Partitions = 1 });
        await client.Admin.CreateTopicAsync(new NewTopic("dead") { Config = optIn });
        await client.Queues.CreateAsync("jobs", "g", settings, Ct);
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync("jobs", "a", "good");
        await producer.SendAsync("jobs", "b", "poison");
    }

    private static async Task<ReceivedRecord> ReceiveAsync(StreamHouseClient client, TimeSpan locked) =>
        (await client.Queues.ReceiveAsync("jobs", "g", 1, Eventually.Limit, locked, Ct)).ShouldHaveSingleItem();

    private async Task UntilKilledAsync(Func<StreamHouseClient, Task> work)
    {
        await using ServerProcess server = await TestSite.Quiet.In(Folder).StartProcessAsync();
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await work(client);
        await server.KillAsync();
    }
}

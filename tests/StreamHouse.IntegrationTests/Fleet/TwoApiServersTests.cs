using System.Net;
using Confluent.Kafka;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>A client whose requests go to different API servers sees one state.</summary>
[Long("It starts a fleet of its own.")]
public sealed class TwoApiServersTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task A_topic_that_is_created_again_is_known_at_once_and_groups_are_listed_once()
    {
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 1, apiServers: 2);
        await fleet.UntilSettledAsync();
        using HttpCalls first = new(fleet.Nodes[1].Http);
        using HttpCalls second = new(fleet.Nodes[2].Http);
        await first.CreateTopicAsync("t", durability: "object");
        for (int round = 0; round < 4; round++)
        {
            (await first.SendAsync(HttpMethod.Delete, "/v1/topics/t")).Status.ShouldBe(HttpStatusCode.NoContent);
            await first.CreateTopicAsync("t", durability: "object");
            await first.UntilLedAsync();

            await second.ProduceAsync("t", $$"""{"records":[{"value":"{{round}}"}]}""");

            (await first.ReadAsync("/v1/topics/t/partitions/0/records?offset=0")).Select(r => (string?)r["value"]).ShouldBe([$"{round}"]);
        }

        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = fleet.Nodes[1].Kafka }).Build();
        string[] groups = ["a", "b", "c", "d"];
        foreach (string group in groups)
        {
            await admin.AlterConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitionOffsets(group, [new TopicPartitionOffset("t", 0, 1)])]);
        }
        admin.ListGroups(TimeSpan.FromSeconds(30)).Select(g => g.Group).Order().ShouldBe(groups);
    }
}

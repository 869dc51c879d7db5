using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>A topic is split twice under real clients. Each key keeps its order, and every acknowledged record is read.</summary>
public sealed class SplitOrderTests(ITestOutputHelper output)
{
    private const string Topic = "orders";
    private const string FastHeartbeats = "Groups:ConsumerHeartbeatInterval=200ms";

    [Fact]
    public async Task Single_server_keeps_the_order_of_murmur2_keys()
    {
        await using EmbeddedServer server = await TestSite.Busy.With(FastHeartbeats).StartEmbeddedAsync();
        await using StreamHouseClient client = new($"{server.Grpc}");

        await SplitTwiceAsync(client, server.Kafka, server.Http, KeyHash.Murmur2, RecordDurability.Local);
    }

    [Theory]
    [InlineData(RecordDurability.Quorum)]
    [InlineData(RecordDurability.Object)]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Three_nodes_keep_the_order_of_crc32_keys(RecordDurability durability)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Site.Shared.AddRange([FastHeartbeats, "Cluster:ReplicaTick=25ms", "Cluster:ReplicaPause=10s"]);
        await cluster.StartAllAsync(cluster.Site.Seeds);
        await using StreamHouseClient client = cluster.Connect("a");

        // librdkafka reports an error if a group's coordinator changes while it fetches the offsets.
        await Eventually.TrueAsync(async () => (await client.Admin.DescribeClusterAsync(Ct)).Agents.Select(agent => agent.GroupShards).Order()
            .ToArray() is [> 0, _, var most] shards && most == (shards.Sum() + 2) / 3);

        await SplitTwiceAsync(client, cluster["b"].Endpoints.Kafka, http: null, KeyHash.Crc32, durability);
    }

    private async Task SplitTwiceAsync(StreamHouseClient client, string kafka, Uri? http, KeyHash hash, RecordDurability durability)
    {
        await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = 2, Durability = durability }, Ct);
        await using KeyedReaders live = new("live", members: 2, Topic, kafka, client);
        KeyedWriters writers = new(Topic);
        await using (writers)
        {
            writers.AddLibrdkafka(kafka, hash);
            writers.AddDotnet(client, hash);
            if (http is not null)
            {
                writers.AddHttp(http);
            }
            await writers.AwaitAllAsync(partition: 1);
            await live.ShouldReadInOrderAsync([.. writers.Acknowledged.Select(a => a.Value)]);
            foreach (int parents in new[] { 2, 4 })
            {
                // The first split finds the partitioner from the keys, and the second one from the first.
                SplitPlanInfo split = await client.Splits.StartAsync(Topic, ct: Ct);
                (split.PartitionsBefore, split.Partitioner).ShouldBe((parents, hash));
                await client.Splits.WaitAsync(split, ct: Ct).WaitAsync(Eventually.Limit, Ct);
                await writers.AwaitAllAsync(parents);
            }
        }
        string[] values = [.. writers.Acknowledged.Select(a => a.Value)];
        output.WriteLine($"{values.Length} records were acknowledged, and {writers.KafkaErrors.Count} of librdkafka were refused.");

        // On a busy machine, a batch of librdkafka can reach its parent too late.
        writers.KafkaErrors.ShouldAllBe(code => code == ErrorCode.InvalidRecord);
        await live.ShouldReadInOrderAsync(values);

        // These find records in all parents and all children at once.
        await using KeyedReaders late = new("late", members: 1, Topic, kafka, client);
        await late.ShouldReadInOrderAsync(values);
    }
}

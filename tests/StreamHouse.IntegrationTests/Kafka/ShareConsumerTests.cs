using System.Net;
using StreamHouse.Client;
using StreamHouse.Contracts.Groups;
using StreamHouse.Hosting;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>The share consumer of librdkafka 2.16.</summary>
public sealed class ShareConsumerTests
{
    private const string Topic = TestCluster.Topic;

    [Fact]
    public async Task Librdkafka_accepts_releases_and_rejects_and_its_successor_gets_what_it_held()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Endpoints.Grpc] });
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = 1 });
        using RawClient admin = await RawClient.ConnectAsync(IPEndPoint.Parse(server.Kafka));
        await admin.CallAsync<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(
            new() { GroupId = "shared", Topics = [new() { TopicName = Topic, Partitions = [new()] }] }, 0);
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero });
        for (int i = 0; i < 4; i++)
        {
            await producer.SendAsync(Topic, default, new[] { (byte)('a' + i) });
        }

        (await ConsumeAsync(server.Endpoints, "accept", "release", "reject", "release", "accept", "hold")).ShouldBe("a#1 b#1 c#1 d#1 b#2 d#2");
        (await ConsumeAsync(server.Endpoints, "accept")).ShouldBe("d#3");

        DescribeShareGroupOffsetsResponse offsets = await admin.CallAsync<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            new() { Groups = [new() { GroupId = "shared" }] }, 1);
        offsets.Groups[0].Topics[0].Partitions.Select(p => (p.StartOffset, p.Lag)).ShouldBe([(4L, 0L)]);
        (await admin.CallAsync<DeleteGroupsRequest, DeleteGroupsResponse>(new() { GroupsNames = ["shared"] }, 2)).Results[0].ErrorCode
            .ShouldBe(KafkaErrorCode.None, "both consumers have left");
    }

    [Fact]
    [Long("It starts a cluster of its own.")]
    public async Task In_a_cluster_a_follower_names_the_leader_and_forwards_acknowledgements_and_counts_outlast_the_leader()
    {
        await using TestCluster cluster = TestSite.Quiet.CreateCluster(3);
        await cluster.FoundAsync(RecordDurability.Quorum);
        using RawClient admin = await RawClient.ConnectAsync(IPEndPoint.Parse(cluster["a"].Endpoints.Kafka));
        IncrementalAlterConfigsRequest settings = new()
        {
            Resources = [new() { ResourceType = 32, ResourceName = "shared", Configs = [new() { Name = QueueRules.StartName, Value = "earliest" }] }],
        };
        await admin.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(settings, 1);
        (await ConsumeAsync(cluster["a"].Endpoints, "accept", "hold", "hold")).ShouldBe("record-0#1 record-1#1 record-2#1");
        MetadataResponse metadata = await admin.CallAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = Topic }] }, 12);
        MetadataResponse.Broker leader = metadata.Brokers.Single(b => b.NodeId == metadata.Topics[0].Partitions[0].LeaderId);
        string[] names = [.. cluster.Site.Seeds.OrderBy(name => IPEndPoint.Parse(cluster[name].Endpoints.Kafka).Port != leader.Port)];
        using RawClient atLeader = await RawClient.ConnectAsync(IPEndPoint.Parse(cluster[names[0]].Endpoints.Kafka));
        using RawClient atFollower = await RawClient.ConnectAsync(IPEndPoint.Parse(cluster[names[1]].Endpoints.Kafka));
        ShareFetchRequest fetch = RawClient.ShareFetchOf(metadata.Topics[0].TopicId, "shared");
        (fetch.MaxRecords, fetch.ShareAcquireMode) = (1, 1);

        (await atLeader.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem().LastOffset.ShouldBe(1);
        (await atFollower.FetchAsync(fetch)).NodeEndpoints.ShouldHaveSingleItem().Port.ShouldBe(leader.Port);
        fetch.ShareSessionEpoch = 1;
        fetch.Topics[0].Partitions[0].AcknowledgementBatches = [new() { FirstOffset = 1, LastOffset = 1, AcknowledgeTypes = [1] }];
        ShareFetchResponse.Partition refused = (await atFollower.FetchAsync(fetch)).Responses[0].Partitions[0];
        (refused.ErrorCode, refused.AcknowledgeErrorCode, refused.CurrentLeader.LeaderId)
            .ShouldBe((KafkaErrorCode.NotLeaderOrFollower, KafkaErrorCode.None, leader.NodeId));

        await cluster.StopAsync(names[0]);
        (await ConsumeAsync(cluster[names[1]].Endpoints, "accept")).ShouldBe("record-2#2");
    }

    private static async Task<string> ConsumeAsync(ServerEndpoints server, params string[] actions)
    {
        string library = Path.Combine(ClientProcess.Folder, "librdkafka-2.16", "librdkafka.so.1");
        ToolRun run = await Tool.RunAsync(
            "/usr/bin/python3", [Path.Combine(ClientProcess.Folder, "share_consumer.py"), library, server.Kafka, Topic, .. actions], "");
        run.ExitCode.ShouldBe(0, run.Error);
        return run.Output.Trim();
    }
}

using System.Net;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Splits;

[Quick]
public sealed class SplitNoticeTests
{
    [Fact]
    public async Task Split_ends_the_connections_of_producers_and_Java_clients_and_so_does_a_late_batch()
    {
        await using EmbeddedServer server = await TestSite.Quiet.With("Splits:QuietTime=10ms").StartEmbeddedAsync();
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 }, Ct);
        byte[] moved = Enumerable.Range(0, 100).Select(n => Encoding.ASCII.GetBytes($"{n}")).First(key => KeyPartitioner.PartitionOf(key, 2) == 1);
        using RecordBatchBuilder builder = new();
        builder.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), moved, new byte[1]);
        byte[] batch = builder.Build(new RecordBatchOptions()).ToArray();
        using RawClient producer = await ConnectAsync("any"), java = await ConnectAsync("apache-kafka-java"), other = await ConnectAsync("other");
        (await producer.ProduceAsync("t", batch)).ErrorCode.ShouldBe(KafkaErrorCode.None);

        await client.Splits.StartAsync("t", KeyHash.Murmur2, Ct);

        await producer.ShouldBeClosedAsync();
        await java.ShouldBeClosedAsync();
        await Eventually.TrueAsync(async () => (await client.Admin.GetTopicAsync("t", Ct)).Topic.Children[0].SplitOffset == 1);
        (await other.ProduceAsync("t", batch)).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRecord);
        await other.ShouldBeClosedAsync();

        using RawClient old = await ConnectAsync("librdkafka");
        (await old.ProduceAsync("t", batch)).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRecord);
        (await old.ProduceAsync("t", batch)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);
        await old.ShouldBeClosedAsync();

        async Task<RawClient> ConnectAsync(string software)
        {
            RawClient raw = await RawClient.ConnectAsync(IPEndPoint.Parse(server.Kafka));
            await raw.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new() { ClientSoftwareName = software, ClientSoftwareVersion = "2.0.2" }, 3);
            await raw.CallAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = "t" }] }, 9);
            return raw;
        }
    }
}

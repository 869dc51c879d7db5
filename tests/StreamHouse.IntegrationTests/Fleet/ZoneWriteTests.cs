using System.Globalization;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Producers write through an API server in zone a to agents in the zones a and b.</summary>
[Long("It starts a fleet of its own.")]
public sealed class ZoneWriteTests(S3Server s3) : IClassFixture<S3Server>
{
    private const int ValueBytes = 10_000;

    private static readonly byte[] Value = System.Security.Cryptography.RandomNumberGenerator.GetBytes(ValueBytes);

    private FleetNode _api = null!;
    private string _topic = null!;

    [Fact]
    public async Task Records_without_a_key_stay_in_their_zone_and_the_others_are_counted()
    {
        // The leaders must stay the same, even if an agent stalls.
        await using TestFleet fleet = await TestSite.Busy
            .With("Cluster:SessionTimeToLive=20s")
            .StartFleetAsync(s3, nodes: 2, apiServers: 1, zones: ["a", "b", "a"]);
        await fleet.UntilSettledAsync();
        _api = fleet.Nodes[2];
        using GrpcChannel channel = GrpcChannel.ForAddress(_api.Grpc);
        _topic = await channel.CreateTopicAsync(partitions: 4);
        await fleet.UntilSettledAsync();

        // This makes the API server read the leaders.
        await channel.UnaryAsync(ClusterService.Describe, new DescribeClusterRequest());
        ILookup<string, int> led = (await channel.UnaryAsync(AdminService.GetTopic, new GetTopicRequest { Topic = _topic }))
            .Partitions.ToLookup(p => p.LeaderZone, p => p.Partition);
        (led["a"].Count(), led["b"].Count()).ShouldBe((2, 2));

        (await SendAsync("a", records: 8)).ShouldBeSubsetOf(led["a"]);
        new[] { await PostAsync("a"), await PostAsync("") }.ShouldBe(led["a"], ignoreOrder: true);
        ProduceRequest any = GrpcCalls.RequestOf(_topic, led["b"].First(), "any");
        any.AnyPartition = true;
        for (int i = 0; i < 8; i++)
        {
            led["a"].ShouldContain((await channel.UnaryAsync(ProducerService.Produce, any)).Partition);
        }
        any.ProducerId = 1;
        (await Should.ThrowAsync<RpcException>(channel.UnaryAsync(ProducerService.Produce, any))).Status.Detail.ShouldContain("any_partition");
        await ProduceWithKafkaAsync("billing,zone=a", led["a"].First());
        (await CrossedAsync("client"), await CrossedAsync("forward")).ShouldBe((0, 0));

        await CrossesAsync(client: false, forward: true, () => ProduceWithKafkaAsync("billing", led["b"].First()));
        await CrossesAsync(client: true, forward: false, () => ProduceWithKafkaAsync("billing,zone=b", led["a"].First()));
        await CrossesAsync(client: true, forward: false, () => PostAsync("b"));
        await CrossesAsync(client: true, forward: true, () => SendAsync("b", records: 1));
        (await SendAsync("a", records: 30, preferZone: false)).Intersect(led["b"]).ShouldNotBeEmpty();
    }

    // A retry counts again, so the bytes have no upper limit.
    private async Task CrossesAsync(bool client, bool forward, Func<Task> send)
    {
        (double clientBefore, double forwardBefore) = (await CrossedAsync("client"), await CrossedAsync("forward"));
        await send();
        Math.Min(await CrossedAsync("client") - clientBefore, ValueBytes).ShouldBe(client ? ValueBytes : 0);
        Math.Min(await CrossedAsync("forward") - forwardBefore, ValueBytes).ShouldBe(forward ? ValueBytes : 0);
    }

    private async Task<double> CrossedAsync(string hop)
    {
        using HttpClient http = new();
        string series = $"streamhouse_cross_zone_bytes_total{{hop=\"{hop}\"}} ";
        string[] lines = (await http.GetStringAsync(new Uri(_api.Http, "/metrics"))).Split('\n');
        return double.Parse(lines.Single(l => l.StartsWith(series, StringComparison.Ordinal)).AsSpan(series.Length), CultureInfo.InvariantCulture);
    }

    private async Task<HashSet<int>> SendAsync(string zone, int records, bool preferZone = true)
    {
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [_api.Grpc], Zone = zone });
        await using Producer producer = client.CreateProducer(new ProducerOptions { PreferZone = preferZone });
        HashSet<int> partitions = [];
        for (int i = 0; i < records; i++)
        {
            partitions.Add((await producer.SendAsync(_topic, (byte[]?)null, Value)).Partition);
        }
        return partitions;
    }

    private async Task<int> PostAsync(string zone)
    {
        using HttpClient http = new() { DefaultRequestHeaders = { { "StreamHouse-Zone", zone } } };
        using ByteArrayContent body = new(Value) { Headers = { ContentType = new("application/octet-stream") } };
        using HttpResponseMessage response = await http.PostAsync(new Uri(_api.Http, $"/v1/topics/{_topic}/records"), body);
        return (int)JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["records"]![0]!["partition"]!;
    }

    private async Task ProduceWithKafkaAsync(string clientId, int partition)
    {
        ProducerConfig config = new() { BootstrapServers = _api.Kafka, ClientId = clientId };
        using IProducer<byte[], byte[]> producer = new ProducerBuilder<byte[], byte[]>(config).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync(new Confluent.Kafka.TopicPartition(_topic, partition), new Message<byte[], byte[]> { Value = Value });
    }
}

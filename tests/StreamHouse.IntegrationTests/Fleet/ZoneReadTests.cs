using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Consumers of librdkafka with <c>client.rack</c> read from the servers of their zone (KIP-392).</summary>
public sealed class ZoneReadTests(S3Gateway gateway)
{
    private const string Topic = "orders";
    private const int Partitions = 6;

    private readonly ConcurrentDictionary<(int Partition, long Offset), int> _read = [];
    private readonly ConcurrentQueue<string> _errors = [];
    private JsonNode? _statistics;

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Consumer_reads_everything_in_its_zone_and_goes_on_when_its_servers_die()
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 3, zones: ["a", "b", "b"]);
        await fleet.UntilSettledAsync();
        await using (StreamHouseClient client = new(fleet.Nodes[0].Grpc))
        {
            await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions });
        }
        await fleet.UntilSettledAsync();
        await WhileReadingAsync(fleet, async () =>
        {
            await UntilAsync(
                fleet, () => Servers("broker").Count(s => s == fleet.Nodes[1].Kafka || s == fleet.Nodes[2].Kafka) == Partitions,
                "all reads stay in the zone");
            Servers("leader").ShouldContain(fleet.Nodes[0].Kafka, "some partitions are led in the other zone");

            await fleet.Nodes[2].KillAsync();
            await ProduceAsync(fleet, 50);
            await UntilAsync(fleet, () => _read.Count == Partitions * 100, "the other server of the zone takes over");
            await fleet.Nodes[1].KillAsync();
            await ProduceAsync(fleet, 50);
            await UntilAsync(fleet, () => _read.Count == Partitions * 150, "the consumer reads from the leader if its zone has no server");
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long("It waits for timeouts.")]
    public async Task Consumer_leaves_the_server_of_its_zone_when_that_loses_a_store(bool isBucket)
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 2, zones: ["a", "b"]);
        await using (StreamHouseClient client = new(fleet.Nodes[0].Grpc))
        {
            await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions }, TestContext.Current.CancellationToken);
        }
        await fleet.UntilSettledAsync();
        await WhileReadingAsync(fleet, async () =>
        {
            await UntilAsync(fleet, () => Servers("broker").Count(s => s == fleet.Nodes[1].Kafka) == Partitions, "all reads stay in the zone");

            if (isBucket)
            {
                fleet.Nodes[1].Bucket.Break(StoreFault.Stall);
            }
            else
            {
                fleet.Nodes[1].Database.Cut();
            }
            await ProduceAsync(fleet, 50);
            await UntilAsync(fleet, () => _read.Count == Partitions * 100, "the consumer reads in the other zone");
        });
    }

    // Runs the steps once a consumer has read the first 50 records of each partition.
    private async Task WhileReadingAsync(TestFleet fleet, Func<Task> steps)
    {
        using CancellationTokenSource stop = new();
        Task reading = Task.Factory.StartNew(() => Read(fleet.Bootstrap, stop.Token), TaskCreationOptions.LongRunning);
        try
        {
            await ProduceAsync(fleet, 50);
            await UntilAsync(fleet, () => _read.Count == Partitions * 50, "all records are read");
            await steps();
        }
        finally
        {
            await stop.CancelAsync();
            await reading;
        }
        _read.Values.ShouldAllBe(times => times == 1, "no record is read twice");
        _errors.ShouldBeEmpty();
    }

    // The addresses of the partitions' leaders, or of the brokers that they are read from.
    private List<string> Servers(string role)
    {
        JsonNode? statistics = _statistics;
        Dictionary<int, string> brokers = (statistics?["brokers"]?.AsObject() ?? []).Where(b => (int)b.Value!["nodeid"]! > 0)
            .ToDictionary(b => (int)b.Value!["nodeid"]!, b => (string)b.Value!["nodename"]!);
        return [.. (statistics?["topics"]?[Topic]?["partitions"]?.AsObject() ?? [])
            .Where(p => p.Key != "-1").Select(p => brokers.GetValueOrDefault((int)p.Value![role]!, "none"))];
    }

    private void Read(string bootstrap, CancellationToken ct)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = bootstrap, GroupId = "unused", ClientRack = "b", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Error,
            StatisticsIntervalMs = 200, ReconnectBackoffMaxMs = 500,
        };
        using IConsumer<byte[], byte[]> consumer = new ConsumerBuilder<byte[], byte[]>(config)
            .SetStatisticsHandler((_, json) => _statistics = JsonNode.Parse(json))
            .BuildNoting(_errors);
        consumer.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(Topic, p, 0)));
        consumer.Follow(record => _read.AddOrUpdate((record.Partition.Value, record.Offset.Value), 1, (_, times) => times + 1), ct);
    }

    private static async Task ProduceAsync(TestFleet fleet, int recordsEach)
    {
        ProducerConfig config = new() { BootstrapServers = fleet.Bootstrap, EnableIdempotence = true, ReconnectBackoffMaxMs = 500 };
        using IProducer<byte[], byte[]> producer = new ProducerBuilder<byte[], byte[]>(config).SetLogHandler((_, _) => { }).Build();
        await Task.WhenAll(Enumerable.Range(0, Partitions * recordsEach).Select(i => producer.ProduceAsync(
            new Confluent.Kafka.TopicPartition(Topic, i % Partitions), new Message<byte[], byte[]> { Value = BitConverter.GetBytes(i) })));
    }

    private Task UntilAsync(TestFleet fleet, Func<bool> isSo, string what) => Eventually.TrueAsync(isSo, what, () =>
        $"{_read.Count} records were read, from {string.Join(' ', Servers("broker"))}; "
        + $"leaders {string.Join(' ', Servers("leader"))}.\n{string.Join('\n', _errors)}\n{fleet.Logs()}");
}

using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>A Kafka client writes through two API servers in zone c to agents in the zones a and b.</summary>
[Long("It starts a fleet of its own.")]
public sealed class AppendByReferenceTests(S3Server s3, ITestOutputHelper output) : IClassFixture<S3Server>
{
    private const string Topic = "events";
    private const int Partitions = 4;
    private const int ValueBytes = 10_000;

    private readonly List<TopicPartitionOffset> _acknowledged = [];

    [Fact]
    public async Task Few_bytes_cross_zones_and_killed_servers_lose_and_double_nothing()
    {
        await using TestFleet fleet = await TestSite.Busy
            .With("Cluster:AppendsByReference=true")
            .StartFleetAsync(s3, nodes: 2, apiServers: 2, zones: ["a", "b", "c", "c"]);
        await using (StreamHouseClient client = new(fleet.Addresses[0]))
        {
            await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions }, Ct);
        }
        await fleet.UntilSettledAsync();
        ProducerConfig config = new() { BootstrapServers = fleet.Bootstrap, EnableIdempotence = true, BatchSize = 3 * ValueBytes };
        using IProducer<int, byte[]> producer = new ProducerBuilder<int, byte[]>(config).SetLogHandler((_, _) => { }).Build();

        // A busy machine can delay a PUT so long that its server forwards for a while.
        long began = Stopwatch.GetTimestamp();
        double share;
        do
        {
            double before = await CrossedAsync(fleet);
            await ProduceAsync(producer, 200);
            share = (await CrossedAsync(fleet) - before) / (200 * ValueBytes);
        }
        while (share > 0.02 && Stopwatch.GetElapsedTime(began) < Eventually.Limit);
        share.ShouldBeInRange(0.001, 0.02, fleet.Logs());

        foreach (FleetNode victim in new[] { fleet.Nodes[0], fleet.Nodes[2] })
        {
            Task killing = KillAfterCommitAsync(fleet, victim, await CountSharedAsync(fleet));
            while (!killing.IsCompleted)
            {
                await ProduceAsync(producer, 100);
            }
            await killing;
            await ProduceAsync(producer, 20);
        }

        ReadAll(fleet.Nodes[3]).ShouldBe(_acknowledged.Select((at, key) => (key, at)));
        output.WriteLine($"{share:P2} of the bytes crossed zones; {_acknowledged.Count} records, {await CountSharedAsync(fleet)} shared objects");
    }

    private static async Task KillAfterCommitAsync(TestFleet fleet, FleetNode victim, long objectsBefore)
    {
        await Eventually.TrueAsync(async () => await CountSharedAsync(fleet) != objectsBefore);
        await victim.KillAsync();
    }

    private static async Task<long> CountSharedAsync(TestFleet fleet) =>
        (long)(await fleet.QueryAsync("SELECT count(*) FROM objects WHERE key LIKE '%/shared/%' AND state = 'live'"))!;

    private static async Task<double> CrossedAsync(TestFleet fleet)
    {
        const string Series = "streamhouse_cross_zone_bytes_total{hop=\"forward\"} ";
        using HttpClient http = new();
        string[] pages = await Task.WhenAll(fleet.Servers.Select(s => http.GetStringAsync(new Uri(s.Http, "/metrics"), Ct)));
        return pages.SelectMany(p => p.Split('\n')).Where(l => l.StartsWith(Series, StringComparison.Ordinal))
            .Sum(l => double.Parse(l.AsSpan(Series.Length), CultureInfo.InvariantCulture));
    }

    // The key of a record is its number.
    private async Task ProduceAsync(IProducer<int, byte[]> producer, int records)
    {
        Task<DeliveryResult<int, byte[]>>[] sent =
        [
            .. Enumerable.Range(_acknowledged.Count, records).Select(key => producer.ProduceAsync(
                new Confluent.Kafka.TopicPartition(Topic, key % Partitions),
                new Message<int, byte[]> { Key = key, Value = new byte[ValueBytes] }, Ct)),
        ];
        _acknowledged.AddRange((await Task.WhenAll(sent).WaitAsync(Eventually.Limit, Ct)).Select(r => r.TopicPartitionOffset));
    }

    private static List<(int Key, TopicPartitionOffset At)> ReadAll(FleetNode server)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = server.Kafka, GroupId = "none", EnableAutoCommit = false, EnablePartitionEof = true, CheckCrcs = true,
        };
        using IConsumer<int, byte[]> consumer = new ConsumerBuilder<int, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        return [.. consumer.ReadToEnd(Topic, Partitions, start: 0).OrderBy(r => r.Message.Key).Select(r => (r.Message.Key, r.TopicPartitionOffset))];
    }
}

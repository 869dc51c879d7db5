using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Kafka;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>
/// Producers of librdkafka 2.0.2 and 2.16, of kafkajs and of the .NET client write to a fleet, and a reader follows, while servers, PostgreSQL, the
/// bucket and the network fail. Nothing may be lost, doubled or out of order, and no client may report an error. At the end the log is compared with
/// the acknowledgements.
/// </summary>
/// <param name="fleet">The servers.</param>
/// <param name="seed">Seeds the random moments.</param>
internal sealed class FleetAudit(TestFleet fleet, int seed)
{
    /// <summary>The topic that Kafka clients write to.</summary>
    public const string KafkaTopic = "events";

    private const string NativeTopic = "orders";
    private const int Partitions = 6;
    private const int NativeProducers = 2;

    /// <summary>Far shorter than an upload, so records are in flight at every fault. Only the long run has the processor time for the full load.</summary>
    private static readonly int PauseMsMax = Tier.IsLong ? 8 : 40;

    private readonly Random _random = new(seed);
    private readonly AuditLedger _kafka = new();
    private readonly AuditLedger _native = new();

    /// <summary>Runs the audit.</summary>
    /// <param name="disturb">Causes the faults. The fleet is healthy again when its task completes.</param>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(Func<TestFleet, Random, Task> disturb)
    {
        long began = Stopwatch.GetTimestamp();
        string address = fleet.Addresses[0];
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = fleet.Addresses });
        foreach (string topic in new[] { KafkaTopic, NativeTopic })
        {
            await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = Partitions });
        }
        AuditPartition[] all = [.. Enumerable.Range(0, Partitions).Select(p => new AuditPartition(NativeTopic, p))];
        Dictionary<AuditPartition, List<AuditRecord>> seen = all.ToDictionary(p => p, _ => new List<AuditRecord>());
        using CancellationTokenSource stop = new();
        using CancellationTokenSource stopReading = new();
        Task reading = LogReader.FollowAsync(client, [NativeTopic], seen, _native, stopReading.Token);
        Task[] native = [.. Enumerable.Range(0, NativeProducers).Select(i =>
            AuditProducer.RunAsync(i, address, all, _native, seed, deliveryTimeout: null, PauseMsMax, stop.Token))];
        List<Flood> floods = [];
        try
        {
            ClientProcess[] clients =
            [
                ClientProcess.StartConfluent(fleet.Bootstrap), ClientProcess.StartConfluent(fleet.Bootstrap, "librdkafka-2.16"),
                ClientProcess.StartConfluent(fleet.Bootstrap, "librdkafka-2.16"), ClientProcess.StartKafkaJs(fleet.Bootstrap),
            ];
            foreach (ClientProcess kafka in clients)
            {
                floods.Add(await Flood.StartAsync(kafka, _kafka, floods.Count, KafkaTopic, Partitions, Flood.Never));
            }
            await RealTime.PassAsync(_random.Next(500, 1500));
            await disturb(fleet, _random);
            await RealTime.PassAsync(_random.Next(500, 1500));
            foreach (Flood flood in floods)
            {
                await flood.StopAsync();
            }
            await stop.CancelAsync();
            await Task.WhenAll(native);
            await CheckAsync(client, seen);
            await stopReading.CancelAsync();
            await reading;
        }
        finally
        {
            await stop.CancelAsync();
            foreach (Flood flood in floods)
            {
                await flood.DisposeAsync();
            }
        }
        _kafka.Faults.Concat(_native.Faults).ShouldBeEmpty($"seed {seed}\n{fleet.Logs()}");
        _kafka.Acknowledged.ShouldBeGreaterThan(0);
        _native.Acknowledged.ShouldBeGreaterThan(0);
        return $"seed {seed}: {_kafka.Acknowledged} records acknowledged to Kafka clients and {_native.Acknowledged} to .NET clients, "
            + $"{Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s, 0 faults";
    }

    private async Task CheckAsync(StreamHouseClient client, Dictionary<AuditPartition, List<AuditRecord>> seen)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        await using DotnetClient dotnet = new(fleet.Addresses[0]);

        // The topics share objects, so reading them at the same time loads each object once.
        Task<Dictionary<int, List<string>>> kafka = dotnet.ReadAllAsync(KafkaTopic);
        foreach ((AuditPartition at, List<AuditRecord> log) in await LogReader.ReadAllAsync(client, [NativeTopic], limit.Token))
        {
            _native.Check(at, log, _ => true);
            if (!log.Take(seen[at].Count).SequenceEqual(seen[at].Take(log.Count)))
            {
                _native.Fault($"{at}: the reader beside the producers saw other records than are there.");
            }
        }
        foreach ((int partition, List<string> log) in await kafka)
        {
            _kafka.Check(new AuditPartition(KafkaTopic, partition), [.. log.Select(Flood.Identify)], _ => true);
        }
    }
}

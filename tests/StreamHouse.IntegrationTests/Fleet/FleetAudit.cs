using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Kafka;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>
/// Producers of librdkafka 2.0.2 and 2.16, of kafkajs and of the .NET client write to a fleet, and a reader follows, while servers, PostgreSQL, the
/// bucket and the network fail. Nothing may be lost, doubled or out of order, and no client may report an error.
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

    /// <summary>Runs the audit.</summary>
    /// <param name="disturb">Causes the faults. The fleet is healthy again when its task completes.</param>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(Func<TestFleet, Random, Task> disturb)
    {
        await using KillAudit audit = new(seed, new() { Addresses = fleet.Addresses });
        NewTopic events = new(KafkaTopic) { Partitions = Partitions };
        await audit.CreateTopicsAsync([new(NativeTopic) { Partitions = Partitions }], [events]);
        for (int i = 0; i < NativeProducers; i++)
        {
            audit.StartProducer(PauseMsMax);
        }
        foreach (string? library in (string?[])[null, "librdkafka-2.16", "librdkafka-2.16"])
        {
            await audit.StartFloodAsync(ClientProcess.StartConfluent(fleet.Bootstrap, library), events);
        }
        await audit.StartFloodAsync(ClientProcess.StartKafkaJs(fleet.Bootstrap), events);
        return await audit.RunAsync(rounds: 1, _ => DisturbAsync(), restart: null, () => fleet.Logs());

        async Task DisturbAsync()
        {
            await RealTime.PassAsync(audit.Random.Next(500, 1500));
            await disturb(fleet, audit.Random);
            await RealTime.PassAsync(audit.Random.Next(500, 1500));
        }
    }
}

using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>A real server compacts topics by itself, and every client reads what is left.</summary>
public sealed class CompactedReadTests
{
    private const int Records = 60;

    [Fact]
    public async Task Every_client_reads_a_compacted_topic_to_its_end()
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Quiet
            .With("Compaction:Interval=100ms", "LocalUploads:FlushInterval=100ms")
            .StartEmbeddedAsync();
        await using DotnetClient dotnet = new(server.Grpc.ToString());
        using HttpApiClient http = new(server.Http);
        await using ScriptedClient old = new("librdkafka-2.0", ClientProcess.StartConfluent(server.Kafka));
        await using ScriptedClient recent = new("librdkafka-2.16", ClientProcess.StartConfluent(server.Kafka, "librdkafka-2.16"));
        await using ScriptedClient kafkaPython = new("kafka-python", ClientProcess.StartKafkaPython(server.Kafka));
        await using ScriptedClient kafkaJs = new("kafkajs", ClientProcess.StartKafkaJs(server.Kafka));
        IInteropClient[] clients = [old, recent, kafkaPython, kafkaJs, dotnet, http];

        // In batches of five: gaps at the start, between batches and before the last record; batches that lose a part, or stay whole; a tombstone.
        int[] kept = [11, 13, 25, 26, 27, 28, 29, 30, 42, Records - 1];
        InteropRecord[] written = [.. Enumerable.Range(0, Records).Select(i => new InteropRecord(
            Encoding.UTF8.GetBytes(kept.AsSpan(..^1).Contains(i) ? $"key{i}" : "replaced"), i == 42 ? null : new byte[300], [("n", [(byte)i])],
            1_700_000_000_000 + i))];
        Dictionary<string, int> topics = dotnet.Codecs.ToDictionary(codec => codec, _ => kept.Length);
        foreach (string codec in topics.Keys)
        {
            await WriteAsync(server, codec, written);
        }
        foreach (string topic in topics.Keys)
        {
            await Eventually.TrueAsync(async () => (await CliRun.RunAsync(server.Grpc, "consume", topic)).Lines.Length == kept.Length);
        }

        IReadOnlyDictionary<string, List<ReadRecord>>[] read = await Task.WhenAll(clients.Select(c => c.ConsumeAsync(topics)));

        foreach ((IInteropClient client, IReadOnlyDictionary<string, List<ReadRecord>> logs) in clients.Zip(read))
        {
            foreach (string topic in topics.Keys)
            {
                logs[topic].ShouldBe(
                    kept.Select(i => new ReadRecord(i, written[i].TimestampMs!.Value, client.Describe(written[i]))),
                    $"{topic} read by {client.Name}");
            }
        }
    }

    private static async Task WriteAsync(EmbeddedServer server, string codec, InteropRecord[] records)
    {
        await CliRun.RunAsync(
            server.Grpc, "topic", "create", codec, "-p", "1", "--durability", codec == "none" ? "local" : "object",
            "-c", "cleanup.policy=compact", "-c", "max.compaction.lag.ms=1");
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Producer producer = client.CreateProducer(new ProducerOptions
        {
            Compression = Enum.Parse<StreamHouse.Records.CompressionCodec>(codec, ignoreCase: true), BatchRecordsMax = 5,
            Linger = TimeSpan.FromSeconds(1),
        });
        await Task.WhenAll([.. records.Select(r => producer.SendAsync(
            codec, r.Key, r.Value, [new(r.Headers[0].Name, r.Headers[0].Value)], DateTimeOffset.FromUnixTimeMilliseconds(r.TimestampMs!.Value),
            partition: 0).AsTask())]);
    }
}

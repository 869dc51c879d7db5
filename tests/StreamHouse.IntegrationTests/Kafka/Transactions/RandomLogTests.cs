using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka.Transactions;

/// <summary>Real clients read a log of interleaved transactions, and get exactly its committed records.</summary>
public sealed class RandomLogTests
{
    private const int Steps = 60;

    [Fact]
    public async Task Kafkajs_and_librdkafka_get_the_committed_records_from_any_offset_compacted_or_not()
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Quiet
            .With("Compaction:Interval=100ms", "LocalUploads:FlushInterval=100ms", "Groups:InitialRebalanceDelay=1ms")
            .StartEmbeddedAsync();
        await using ClientProcess kafkajs = ClientProcess.StartScript("committed-read.cjs", server.Kafka);
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = server.Kafka }).Build();
        for (int seed = Tier.IsLong ? 10 : 1; seed > 0; seed--)
        {
            Random random = new(seed);
            string topic = $"log-{seed}";
            await admin.CreateTopicsAsync([new TopicSpecification { Name = topic, NumPartitions = 1 }]);
            List<long> committed = await WriteAsync(server.Kafka, topic, random);
            await ShouldReadAsync();

            // The keys are distinct, so compaction removes only the aborted records.
            await admin.AlterConfigsAsync(new()
            {
                [new ConfigResource { Type = ResourceType.Topic, Name = topic }] =
                    [new() { Name = "cleanup.policy", Value = "compact" }, new() { Name = "max.compaction.lag.ms", Value = "1" }],
            });
            await Eventually.TrueAsync(() => Read(server.Kafka, topic, 0, 1 << 20, IsolationLevel.ReadUncommitted).Count <= committed.Count);
            await ShouldReadAsync();

            async Task ShouldReadAsync()
            {
                foreach (int bytes in (int[])[1 << 20, 1 << 20, 1 << 20, 500, 1])
                {
                    long offset = random.NextInt64(committed[^1] / 2);
                    long[] expected = [.. committed.Where(o => o >= offset)];
                    JsonNode read = await kafkajs.CallAsync(
                        new JsonObject { ["op"] = "read", ["topic"] = topic, ["offset"] = offset, ["bytes"] = bytes });
                    read["offsets"]!.AsArray().Select(o => (long)o!).ShouldBe(expected, false, $"kafkajs, {topic} from {offset}, {bytes} bytes");
                    Read(server.Kafka, topic, offset, bytes, IsolationLevel.ReadCommitted)
                        .ShouldBe(expected, false, $"librdkafka, {topic} from {offset}");
                }
            }
        }
    }

    private static async Task<List<long>> WriteAsync(string bootstrap, string topic, Random random)
    {
        IProducer<string, string>[] producers = [.. Enumerable.Range(0, 5).Select(i => new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = bootstrap, TransactionalId = $"{topic}-{i}", LingerMs = 0 }).Build())];
        try
        {
            await Task.WhenAll(producers.Select(producer => Task.Run(() =>
            {
                producer.InitTransactions(Eventually.Limit);
                producer.BeginTransaction();
            })));
            List<long> committed = [];
            List<long>[] sent = [.. producers.Select(_ => new List<long>())];
            for (int step = 0; step < Steps + producers.Length; step++)
            {
                int who = step < Steps ? random.Next(producers.Length) : step - Steps;
                if (step < Steps && random.Next(5) < 3)
                {
                    sent[who].Add(await SendAsync(who, $"k{step}"));
                    continue;
                }
                if (random.Next(5) < 2)
                {
                    producers[who].CommitTransaction(Eventually.Limit);
                    committed.AddRange(sent[who]);
                }
                else
                {
                    producers[who].AbortTransaction(Eventually.Limit);
                }
                sent[who].Clear();
                producers[who].BeginTransaction();
            }
            committed.Add(await SendAsync(0, "last"));
            producers[0].CommitTransaction(Eventually.Limit);
            return [.. committed.Order()];
        }
        finally
        {
            Array.ForEach(producers, producer => producer.Dispose());
        }

        async Task<long> SendAsync(int who, string key) =>
            (await producers[who].ProduceAsync(new TopicPartition(topic, 0), new Message<string, string> { Key = key, Value = "v" })).Offset;
    }

    private static List<long> Read(string bootstrap, string topic, long offset, int bytes, IsolationLevel isolation)
    {
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap, GroupId = "reader", EnableAutoCommit = false, IsolationLevel = isolation, FetchWaitMaxMs = 20,
            MaxPartitionFetchBytes = bytes,
        }).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, offset));
        List<long> offsets = [];
        for (string? key = null; key != "last";)
        {
            ConsumeResult<string, string> next = consumer.Consume(Eventually.Limit) ?? throw new TimeoutException($"{topic} lacks its last record.");
            offsets.Add(next.Offset);
            key = next.Message.Key;
        }
        return offsets;
    }
}

using Confluent.Kafka;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>Writes and reads topics with librdkafka.</summary>
internal static class KafkaRecords
{
    public static IProducer<string, string?> Producer(ClientConfig config, string? transactionalId = null, bool isIdempotent = true) =>
        new ProducerBuilder<string, string?>(new ProducerConfig(config.ToDictionary())
        {
            TransactionalId = transactionalId,
            EnableIdempotence = isIdempotent,
            CompressionType = CompressionType.Lz4,
            BatchNumMessages = 7,
            RetryBackoffMs = 10,
        }).SetLogHandler(static (_, _) => { }).Build();

    /// <summary>Writes the records with these numbers, to the partitions in turn.</summary>
    public static async Task WriteAsync(ClientConfig config, string topic, int partitions, int first, int count)
    {
        using IProducer<string, string?> producer = Producer(config);
        await WriteAsync(producer, topic, partitions, first, count);
    }

    public static Task WriteAsync(IProducer<string, string?> producer, string topic, int partitions, int first, int count) => Task.WhenAll(
        Enumerable.Range(first, count).Select(i => producer.ProduceAsync(
            new TopicPartition(topic, i % partitions),
            new() { Key = $"key-{i}", Value = i % 11 == 10 ? null : $"value-{i}", Headers = [new Header("n", [(byte)i])] })));

    /// <summary>Describes all records of a topic, by partition and offset.</summary>
    public static Task<string[]> ReadAsync(ClientConfig config, string topic, int partitions, bool isCommitted = true) => Task.Factory.StartNew(
        () =>
        {
            using IConsumer<string, string?> consumer = new ConsumerBuilder<string, string?>(new ConsumerConfig(config.ToDictionary())
            {
                GroupId = "reader",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
                CheckCrcs = true,
                FetchWaitMaxMs = 20,
                IsolationLevel = isCommitted ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
            }).SetLogHandler(static (_, _) => { }).Build();
            return consumer.ReadToEnd(topic, partitions, Offset.Beginning).OrderBy(r => r.Partition.Value).Select(Describe).ToArray();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static string Describe(ConsumeResult<string, string?> r) =>
        $"{r.Partition.Value}@{r.Offset.Value} {r.Message.Timestamp.UnixTimestampMs} {r.Message.Key}={r.Message.Value ?? "null"} "
        + string.Join(',', r.Message.Headers.Select(h => $"{h.Key}:{Convert.ToHexString(h.GetValueBytes())}"));
}

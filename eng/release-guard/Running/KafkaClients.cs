using Confluent.Kafka;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>Kafka clients for a <see cref="RunningServer"/>. They work with every release.</summary>
internal static class KafkaClients
{
    public static IProducer<string?, string?> Producer(this RunningServer server, CompressionType codec = CompressionType.None) =>
        new ProducerBuilder<string?, string?>(new ProducerConfig(server.Kafka()) { EnableIdempotence = true, CompressionType = codec }).Build();

    /// <summary>Returns a producer that has begun a transaction.</summary>
    public static IProducer<string?, string?> BeginTransaction(this RunningServer server, string id, int timeoutMs = 60_000)
    {
        ProducerConfig config = new(server.Kafka()) { TransactionalId = id, TransactionTimeoutMs = timeoutMs };
        IProducer<string?, string?> producer = new ProducerBuilder<string?, string?>(config).Build();
        producer.InitTransactions(Command.Patience);
        producer.BeginTransaction();
        return producer;
    }

    public static IConsumer<string?, string?> Consumer(this RunningServer server, string group, string user = "admin") =>
        new ConsumerBuilder<string?, string?>(new ConsumerConfig(server.Kafka(user))
        {
            GroupId = group, EnableAutoCommit = false, EnablePartitionEof = true, AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted, CheckCrcs = true, FetchWaitMaxMs = 10, SessionTimeoutMs = 300_000,
        }).Build();

    /// <summary>Returns a member of the group that has read the topic's first record and committed it.</summary>
    public static IConsumer<string?, string?> Join(this RunningServer server, string group, string topic)
    {
        IConsumer<string?, string?> member = server.Consumer(group);
        member.Subscribe(topic);
        member.Commit(member.Next());
        return member;
    }

    /// <summary>Returns the committed records of a partition.</summary>
    public static List<ConsumeResult<string?, string?>> ReadAll(this IConsumer<string?, string?> consumer, string topic, int partition)
    {
        consumer.Assign(new TopicPartitionOffset(topic, partition, Offset.Beginning));
        List<ConsumeResult<string?, string?>> records = [];
        while (consumer.Next() is { IsPartitionEOF: false } record)
        {
            records.Add(record);
        }
        return records;
    }

    private static ConsumeResult<string?, string?> Next(this IConsumer<string?, string?> consumer) =>
        consumer.Consume(Command.Patience) ?? throw new TimeoutException("The Kafka consumer got neither a record nor the end of its partition.");
}

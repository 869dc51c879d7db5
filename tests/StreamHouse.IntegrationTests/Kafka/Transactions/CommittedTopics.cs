using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Kafka.Transactions;

/// <summary>Fills and reads topics of texts through Confluent.Kafka.</summary>
internal sealed class CommittedTopics(string bootstrap)
{
    public const int Partitions = 2;

    public async Task CreateAsync(params string[] topics)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap }).Build();
        await admin.CreateTopicsAsync(topics.Select(name => new TopicSpecification { Name = name, NumPartitions = Partitions }));
    }

    public async Task WriteAsync(string topic, IEnumerable<Message<string, string>> messages)
    {
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = bootstrap, EnableIdempotence = true }).Build();
        await Task.WhenAll(messages.Select(message => producer.ProduceAsync(topic, message)));
    }

    /// <summary>Reads all partitions to their end, which is the last stable offset for a reader of committed records.</summary>
    public List<Message<string, string>> Read(string topic, IsolationLevel isolation = IsolationLevel.ReadCommitted)
    {
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap, GroupId = "audit", EnableAutoCommit = false, EnablePartitionEof = true, IsolationLevel = isolation,
            FetchWaitMaxMs = 20,
        }).Build();
        return [.. consumer.ReadToEnd(topic, Partitions, Offset.Beginning).Select(r => r.Message)];
    }

    /// <summary>Reads the committed records until there are enough.</summary>
    public Task<List<Message<string, string>>> ReadAsync(string topic, Func<List<Message<string, string>>, bool> isEnough) =>
        Eventually.ValueAsync(() => Task.FromResult(Read(topic)), isEnough, explain: read => $"{topic} has {read.Count} records.");
}

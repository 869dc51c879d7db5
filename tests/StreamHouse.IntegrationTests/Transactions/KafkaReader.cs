using Confluent.Kafka;

namespace StreamHouse.IntegrationTests.Transactions;

/// <summary>Reads whole topics with Confluent.Kafka.</summary>
internal static class KafkaReader
{
    /// <summary>Returns the values that a consumer sees now.</summary>
    public static List<string> ReadAll(string bootstrap, string topic, int partitions, IsolationLevel isolation)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = bootstrap, GroupId = "unused", EnableAutoCommit = false, EnablePartitionEof = true, IsolationLevel = isolation,
            FetchWaitMaxMs = 10,
        };
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build();
        consumer.Assign(Enumerable.Range(0, partitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        List<string> values = [];
        HashSet<int> ended = [];
        while (ended.Count < partitions)
        {
            ConsumeResult<Ignore, string> read = consumer.Consume(TimeSpan.FromMinutes(1)).ShouldNotBeNull($"{topic} has no end.");
            if (read.IsPartitionEOF)
            {
                ended.Add(read.Partition.Value);
            }
            else
            {
                values.Add(read.Message.Value);
            }
        }
        return values;
    }
}

using Confluent.Kafka;
using StreamHouse.IntegrationTests.Support;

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
        return [.. consumer.ReadToEnd(topic, partitions, Offset.Beginning).Select(r => r.Message.Value)];
    }
}

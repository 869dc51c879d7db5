using System.Collections.Concurrent;
using Confluent.Kafka;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>Reads records with Confluent.Kafka.</summary>
internal static class ConfluentReads
{
    /// <summary>Builds a consumer that records its errors. It ignores closed connections.</summary>
    public static IConsumer<TKey, TValue> BuildNoting<TKey, TValue>(this ConsumerBuilder<TKey, TValue> builder, ConcurrentQueue<string> errors) =>
        builder.SetErrorHandler((_, error) =>
        {
            if (error.Code is not (ErrorCode.Local_Transport or ErrorCode.Local_AllBrokersDown))
            {
                errors.Enqueue(error.ToString());
            }
        }).SetLogHandler(static (_, _) => { }).Build();

    /// <summary>Reads until it is stopped, and then closes the consumer.</summary>
    public static void Follow<TKey, TValue>(this IConsumer<TKey, TValue> consumer, Action<ConsumeResult<TKey, TValue>> take, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } record)
            {
                take(record);
            }
        }
        consumer.Close();
    }

    /// <summary>Reads all partitions to their end. The consumer needs <c>EnablePartitionEof</c>.</summary>
    public static List<ConsumeResult<TKey, TValue>> ReadToEnd<TKey, TValue>(
        this IConsumer<TKey, TValue> consumer, string topic, int partitions, Offset start)
    {
        consumer.Assign(Enumerable.Range(0, partitions).Select(p => new TopicPartitionOffset(topic, p, start)));
        List<ConsumeResult<TKey, TValue>> read = [];
        for (HashSet<int> ended = []; ended.Count < partitions;)
        {
            ConsumeResult<TKey, TValue> next = consumer.Consume(Eventually.Limit) ?? throw new TimeoutException($"{topic} does not end.");
            if (next.IsPartitionEOF)
            {
                ended.Add(next.Partition.Value);
            }
            else
            {
                read.Add(next);
            }
        }
        return read;
    }
}

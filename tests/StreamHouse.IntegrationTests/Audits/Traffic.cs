using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>Short helpers to write to and read from a server.</summary>
internal static class Traffic
{
    /// <summary>Creates a topic with one partition.</summary>
    public static async Task CreateAsync(IRunningServer server, string topic, RecordDurability durability = RecordDurability.Local)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1, Durability = durability });
    }

    /// <summary>Writes <c>{prefix}-0</c>, <c>{prefix}-1</c> and so on, waiting for each acknowledgement.</summary>
    public static async Task ProduceAsync(IRunningServer server, string topic, string prefix, int records)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < records; i++)
        {
            await producer.SendAsync(topic, default, Encoding.UTF8.GetBytes($"{prefix}-{i}"));
        }
    }

    /// <summary>Reads all records of partition 0.</summary>
    /// <exception cref="StreamHouseException">The partition cannot be read.</exception>
    public static async Task<List<string>> ReadAsync(IRunningServer server, string topic)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        long end = (await client.Admin.ListOffsetsAsync(topic, OffsetSpec.Latest))[0].Offset;
        List<string> values = [];
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(topic, ConsumerStart.Earliest);
        using CancellationTokenSource limit = new(Eventually.Limit);
        if (end > 0)
        {
            await foreach (ConsumedRecord record in consumer.WithCancellation(limit.Token))
            {
                values.Add(Encoding.UTF8.GetString(record.Value!.Value.Span));
                if (record.Offset == end - 1)
                {
                    break;
                }
            }
        }
        return values;
    }

    /// <summary>The values that <see cref="ProduceAsync"/> writes.</summary>
    public static IEnumerable<string> Values(string prefix, int records) => Enumerable.Range(0, records).Select(i => $"{prefix}-{i}");
}

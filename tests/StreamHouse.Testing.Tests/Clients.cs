using System.Text;
using Confluent.Kafka;
using StreamHouse.Client;

namespace StreamHouse.Testing.Tests;

/// <summary>The clients of the tests. They retry quickly, and print nothing.</summary>
internal static class Clients
{
    public static IProducer<Null, string> Producer(string servers, Action<ProducerConfig>? change = null)
    {
        ProducerConfig config = new()
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            LingerMs = 0,
            RetryBackoffMs = 5,
            ReconnectBackoffMs = 5,
            ReconnectBackoffMaxMs = 50,
            MessageTimeoutMs = (int)Eventually.Limit.TotalMilliseconds,
        };
        change?.Invoke(config);
        return new ProducerBuilder<Null, string>(config).SetLogHandler(static (_, _) => { }).Build();
    }

    public static Task<DeliveryResult<Null, string>> SendAsync(this IProducer<Null, string> producer, string topic, string value) =>
        producer.ProduceAsync(topic, new Message<Null, string> { Value = value });

    public static StreamHouseClient Own(string grpc) =>
        new(new StreamHouseClientOptions { Addresses = [grpc], ConnectTimeout = Eventually.Limit, CallTimeout = Eventually.Limit });

    public static async Task SendAsync(string grpc, string topic, string value)
    {
        await using StreamHouseClient client = Own(grpc);
        await using Producer producer = client.CreateProducer(new() { RequestTimeout = Eventually.Limit });
        await producer.SendAsync(topic, "key"u8.ToArray(), Encoding.UTF8.GetBytes(value));
    }

    /// <summary>Reads all values of partition 0 over HTTP.</summary>
    public static async Task<string[]> ReadAsync(string http, string topic)
    {
        using HttpClient client = new();
        using var page = System.Text.Json.JsonDocument.Parse(await client.GetStringAsync($"{http}/v1/topics/{topic}/partitions/0/records?limit=1000"));
        return [.. page.RootElement.GetProperty("records").EnumerateArray().Select(record => record.GetProperty("value").GetString()!)];
    }
}

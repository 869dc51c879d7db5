using System.Collections.Concurrent;
using System.Text;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Records.Partitioning;
using Partitioner = Confluent.Kafka.Partitioner;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Producers that write numbered records of their own keys at a steady pace, until they are disposed.</summary>
internal sealed class KeyedWriters(string topic) : IAsyncDisposable
{
    private const int Keys = 24;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(80);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private readonly List<string> _names = [];

    public ConcurrentQueue<(string Writer, string Value, int Partition)> Acknowledged { get; } = [];

    /// <summary>The errors of librdkafka's records. The other writers throw theirs.</summary>
    public ConcurrentQueue<ErrorCode> KafkaErrors { get; } = [];

    public void AddLibrdkafka(string servers, KeyHash hash) => Add("librdkafka", async name =>
    {
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(new ProducerConfig
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            Partitioner = hash == KeyHash.Crc32 ? Partitioner.ConsistentRandom : Partitioner.Murmur2Random,
        }).SetLogHandler(static (_, _) => { }).Build();
        await RepeatAsync(name, records =>
        {
            records.ForEach(record => producer.Produce(topic, new() { Key = record.Key, Value = record.Value }, Report));
            return Task.CompletedTask;
        });
        producer.Flush(Eventually.Limit).ShouldBe(0);

        void Report(DeliveryReport<string, string> report)
        {
            if (report.Error.IsError)
            {
                KafkaErrors.Enqueue(report.Error.Code);
            }
            else
            {
                Acknowledged.Enqueue((name, report.Value, report.Partition));
            }
        }
    });

    public void AddDotnet(StreamHouseClient client, KeyHash hash) => Add("dotnet", async name =>
    {
        await using Producer producer = client.CreateProducer(new ProducerOptions { Partitioner = hash });
        List<Task> sent = [];
        await RepeatAsync(name, records =>
        {
            sent.AddRange(records.Select(SendAsync));
            return Task.CompletedTask;
        });
        await Task.WhenAll(sent);

        async Task SendAsync(Keyed record)
        {
            RecordMetadata stored = await producer.SendAsync(topic, Encoding.UTF8.GetBytes(record.Key), Encoding.UTF8.GetBytes(record.Value));
            Acknowledged.Enqueue((name, record.Value, stored.Partition));
        }
    });

    public void AddHttp(Uri server) => Add("http", async name =>
    {
        using HttpClient http = new() { BaseAddress = server };
        await RepeatAsync(name, async records =>
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync($"/v1/topics/{topic}/records", new { records });
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
            foreach ((Keyed record, Placed placed) in records.Zip((await response.Content.ReadFromJsonAsync<Answer>())!.Records))
            {
                Acknowledged.Enqueue((name, record.Value, placed.Partition));
            }
        });
    });

    /// <summary>Waits until each writer has written to a partition of this number or above.</summary>
    public Task AwaitAllAsync(int partition) => Eventually.TrueAsync(async () =>
    {
        await Task.WhenAll(_running.Where(writer => writer.IsFaulted));
        return _names.TrueForAll(name => Acknowledged.Count(a => a.Writer == name && a.Partition >= partition) >= 5 * Keys);
    });

    /// <summary>Waits for the results of all records.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running);
    }

    private void Add(string name, Func<string, Task> write)
    {
        _names.Add(name);
        _running.Add(Task.Run(() => write(name)));
    }

    private async Task RepeatAsync(string name, Func<List<Keyed>, Task> send)
    {
        using PeriodicTimer pace = new(Pace);
        for (int round = 1; !_stop.IsCancellationRequested && await pace.WaitForNextTickAsync(); round++)
        {
            await send([.. Enumerable.Range(0, Keys).Select(key => new Keyed($"{name}-{key}", $"{name}-{key} {round}"))]);
        }
    }

    private sealed record Keyed(string Key, string Value);

    private sealed record Answer(List<Placed> Records);

    private sealed record Placed(int Partition);
}

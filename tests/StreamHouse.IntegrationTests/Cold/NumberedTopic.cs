using System.Collections.Concurrent;
using System.Globalization;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Cold;

/// <summary>A topic whose records begin with their own offsets, so that every reader can check them.</summary>
internal static class NumberedTopic
{
    public const string Name = "orders";
    public const int Partitions = 3;

    public static byte[] ValueOf(long offset, int bytes = 100) => [.. BitConverter.GetBytes(offset), .. new byte[bytes - sizeof(long)]];

    /// <summary>Writes the records of a range of offsets to each partition.</summary>
    public static async Task WriteAsync(StreamHouseClient client, int from, int to)
    {
        await using Producer producer = client.CreateProducer();
        await Task.WhenAll(Enumerable.Range(from * Partitions, (to - from) * Partitions)
            .Select(i => producer.SendAsync(Name, default, ValueOf(i / Partitions), partition: i % Partitions).AsTask()).ToList());
    }

    /// <summary>The sum of a server's series of one metric.</summary>
    public static async Task<double> MetricAsync(Uri server, string name)
    {
        using HttpCalls http = new(server);
        return (await http.TextAsync("/metrics")).Split('\n').Where(line => line.Split(' ', '{')[0] == $"streamhouse_{name}")
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}

/// <summary>Reads the topic from its start in the background. It fails at a gap, a repetition, or an error that reaches the application.</summary>
internal sealed class NumberedReader : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<int, long> _next = [];
    private readonly Task _reading;

    private NumberedReader(Func<NumberedReader, Task> read) => _reading = read(this);

    /// <summary>The number of records so far. It throws if the reader has failed.</summary>
    public long Count => _reading.IsFaulted ? throw _reading.Exception : _next.Values.Sum();

    public static NumberedReader OfLibrdkafka(string bootstrap, string rack = "") =>
        new(reader => Task.Factory.StartNew(() => reader.Read(bootstrap, rack), TaskCreationOptions.LongRunning));

    public static NumberedReader OfDotnet(string address) => new(reader => Task.Run(() => reader.ReadAsync(address)));

    /// <summary>Waits until it has read each partition up to an offset.</summary>
    public Task UntilAsync(long end) => Eventually.TrueAsync(() => Count == end * NumberedTopic.Partitions);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _reading;
        _stop.Dispose();
    }

    private void Read(string bootstrap, string rack)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = bootstrap, GroupId = "unused", ClientRack = rack, EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Error,
            ReconnectBackoffMaxMs = 500,
        };
        ConcurrentQueue<string> errors = [];
        using IConsumer<byte[], byte[]> consumer = new ConsumerBuilder<byte[], byte[]>(config).BuildNoting(errors);
        consumer.Assign(Enumerable.Range(0, NumberedTopic.Partitions).Select(p => new TopicPartitionOffset(NumberedTopic.Name, p, 0)));
        consumer.Follow(record => Check(record.Partition.Value, record.Offset.Value, record.Message.Value), _stop.Token);
        errors.ShouldBeEmpty();
    }

    private async Task ReadAsync(string address)
    {
        await using StreamHouseClient client = new(address);
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { OffsetReset = OffsetReset.Fail });
        consumer.Assign(NumberedTopic.Name, ConsumerStart.Earliest);
        try
        {
            await foreach (ConsumedRecord record in consumer.WithCancellation(_stop.Token))
            {
                Check(record.Partition, record.Offset, record.Value!.Value.Span);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The test has read enough.
        }
    }

    private void Check(int partition, long offset, ReadOnlySpan<byte> value)
    {
        long expected = _next.GetValueOrDefault(partition);
        (offset, BitConverter.ToInt64(value)).ShouldBe((expected, expected), $"partition {partition}");
        _next[partition] = offset + 1;
    }
}

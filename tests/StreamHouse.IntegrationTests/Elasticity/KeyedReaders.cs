using System.Text;
using Confluent.Kafka;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Every kind of consumer that keeps the order of keys. They read a topic from its start in small fetches, until disposed.</summary>
internal sealed class KeyedReaders : IAsyncDisposable
{
    private const int FetchBytes = 2048;
    private const int IntervalMs = 200;

    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, KeyOrder> _orders = [];
    private readonly List<Task> _running = [];
    private readonly string _topic;

    /// <param name="name">The start of the groups' names.</param>
    /// <param name="members">The size of each group.</param>
    public KeyedReaders(string name, int members, string topic, string kafka, StreamHouseClient client)
    {
        _topic = topic;
        Add($"{name}-classic", members, (group, order) => ReadAsync(kafka, group, GroupProtocol.Classic, order));
        Add($"{name}-kip-848", members, (group, order) => ReadAsync(kafka, group, GroupProtocol.Consumer, order));
        Add($"{name}-dotnet", members, (group, order) => ReadAsync(client, group, order));
        Add($"{name}-without-group", 1, (_, order) => ReadAsync(client, null, order));
    }

    /// <summary>Waits until each reader has these records, and checks the order in which it got them.</summary>
    public async Task ShouldReadInOrderAsync(string[] values)
    {
        foreach ((string name, KeyOrder order) in _orders)
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    await Task.WhenAll(_running.Where(reader => reader.IsFaulted));
                    return order.CountMissing(values) == 0;
                },
                $"{name} has all {values.Length} records",
                () => string.Join('\n', _orders.Select(reader => $"{reader.Key}: {reader.Value.Describe(values)}")));
            order.Late.Take(5).ShouldBeEmpty(name);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private void Add(string name, int members, Func<string, KeyOrder, Task> read)
    {
        KeyOrder order = _orders[name] = new();
        _running.AddRange(Enumerable.Range(0, members).Select(_ => read(name, order)));
    }

    private Task ReadAsync(string servers, string group, GroupProtocol protocol, KeyOrder order) => Task.Factory.StartNew(
        () =>
        {
            using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = group,
                GroupProtocol = protocol,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoOffsetStore = false,
                AutoCommitIntervalMs = IntervalMs,
                HeartbeatIntervalMs = protocol == GroupProtocol.Classic ? IntervalMs : null,
                MaxPartitionFetchBytes = FetchBytes,
                FetchWaitMaxMs = IntervalMs,
            }).SetLogHandler(static (_, _) => { }).Build();
            consumer.Subscribe(_topic);
            while (!_stop.IsCancellationRequested)
            {
                if (consumer.Consume(IntervalMs) is { } record)
                {
                    order.Note(record.Message.Value, record.Partition);
                    consumer.StoreOffset(record);
                }
            }
            consumer.Close();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task ReadAsync(StreamHouseClient client, string? group, KeyOrder order)
    {
        TimeSpan interval = TimeSpan.FromMilliseconds(IntervalMs);
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions
        {
            Group = group, FetchBytesMax = FetchBytes, Membership = new() { HeartbeatInterval = interval, AutoCommitInterval = interval },
        });
        if (group is null)
        {
            consumer.Assign(_topic, ConsumerStart.Earliest);
        }
        else
        {
            consumer.Subscribe([_topic]);
        }
        await foreach (ConsumedRecord record in consumer.WithCancellation(_stop.Token))
        {
            order.Note(Encoding.UTF8.GetString(record.Value!.Value.Span), record.Partition);
        }
    }
}

using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>This repository's .NET client, over gRPC.</summary>
internal sealed class DotnetClient(string address) : IInteropClient, IAsyncDisposable
{
    private readonly StreamHouseClient _client = new(address);

    public string Name => "dotnet";

    public IReadOnlyList<string> Codecs { get; } = [.. Enum.GetNames<CompressionCodec>().Select(n => n.ToLowerInvariant())];

    public bool CreatesTopics => false;

    public bool CanWrite(InteropRecord record) => true;

    public Task CreateTopicAsync(string topic, int partitions = 1, RecordDurability durability = RecordDurability.Local) =>
        _client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions, Durability = durability });

    public async Task ProduceAsync(string topic, string codec, IReadOnlyList<InteropRecord> records)
    {
        await using Producer producer = _client.CreateProducer(new ProducerOptions { Compression = Enum.Parse<CompressionCodec>(codec, ignoreCase: true) });
        List<Task<RecordMetadata>> sent = [];
        foreach (InteropRecord record in records)
        {
            RecordHeader[] headers = [.. record.Headers.Select(h => new RecordHeader(h.Name, AsMemory(h.Value)))];
            DateTimeOffset? time = record.TimestampMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
            sent.Add(producer.SendAsync(topic, record.Key, record.Value, headers, time, partition: 0).AsTask());
        }
        for (int i = 0; i < sent.Count; i++)
        {
            (await sent[i]).Offset.ShouldBe(i);
        }
    }

    public async Task<IReadOnlyDictionary<string, List<ReadRecord>>> ConsumeAsync(IReadOnlyDictionary<string, int> topics)
    {
        var read = topics.ToDictionary(t => t.Key, _ => new List<ReadRecord>());
        await using Consumer consumer = Assigned(topics);
        int missing = topics.Values.Sum();
        using CancellationTokenSource patience = new(Eventually.Limit);
        await foreach (ConsumedRecord r in consumer.WithCancellation(patience.Token))
        {
            InteropRecord record = new(
                r.Key?.ToArray(), r.Value?.ToArray(), [.. r.Headers.Select(h => (h.Key, h.Value?.ToArray()))], r.TimestampMs);
            read[r.Topic].Add(new ReadRecord(r.Offset, r.TimestampMs, record.Describe()));
            if (--missing == 0)
            {
                break;
            }
        }
        return read;
    }

    /// <summary>Reads which codecs the batches of partition 0 use.</summary>
    public async Task<IReadOnlySet<string>> CodecsOfAsync(string topic, int records)
    {
        HashSet<string> codecs = [];
        long next = 0;
        await using Consumer consumer = Assigned(new Dictionary<string, int> { [topic] = records });
        using CancellationTokenSource patience = new(Eventually.Limit);
        try
        {
            await foreach (ConsumedBatch batches in consumer.ReadBatchesAsync(patience.Token))
            {
                codecs.UnionWith(CodecsOf(batches.Encoded.Span));
                next = batches.NextOffset;
                if (next >= records)
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{topic} ends at {next}, not {records}.");
        }
        return codecs;
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static List<string> CodecsOf(ReadOnlySpan<byte> batches)
    {
        List<string> codecs = [];
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            codecs.Add(batch.Codec.ToString().ToLowerInvariant());
        }
        return codecs;
    }

    private Consumer Assigned(IReadOnlyDictionary<string, int> topics)
    {
        Consumer consumer = _client.CreateConsumer();
        foreach (string topic in topics.Keys)
        {
            consumer.Assign(topic, ConsumerStart.Earliest, [0]);
        }
        return consumer;
    }

    // A null array must become null. The implicit conversion would make it empty memory.
    private static ReadOnlyMemory<byte>? AsMemory(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes.AsMemory();
}

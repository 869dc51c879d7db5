using System.Buffers.Binary;
using Confluent.Kafka;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>librdkafka. Its default is a producer without idempotence. A new group starts at the earliest offset.</summary>
internal sealed class KafkaChaosClient : IChaosClient
{
    private readonly string _bootstrap;
    private readonly IProducer<byte[]?, byte[]> _producer;

    public KafkaChaosClient(IEnumerable<FleetNode> servers, bool isIdempotent)
    {
        IsIdempotent = isIdempotent;
        _bootstrap = string.Join(',', servers.Select(s => s.Kafka));
        ProducerConfig config = new() { BootstrapServers = _bootstrap, EnableIdempotence = isIdempotent };
        _producer = new ProducerBuilder<byte[]?, byte[]>(config).SetLogHandler((_, _) => { }).Build();
    }

    public bool IsIdempotent { get; }

    public async Task<long> SendAsync(AuditPartition at, AuditRecord record)
    {
        Message<byte[]?, byte[]> message = new() { Key = record.Key(), Value = record.Value(), Headers = [] };
        foreach (RecordHeader header in record.Headers())
        {
            message.Headers.Add(header.Key, header.Value!.Value.ToArray());
        }
        return (await _producer.ProduceAsync(new TopicPartition(at.Topic, at.Partition), message)).Offset.Value;
    }

    public Task ReadAsync(string topic, Action<int, long, AuditRecord> take, CancellationToken stop) =>
        Task.Factory.StartNew(() => Read(topic, take, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return ValueTask.CompletedTask;
    }

    private void Read(string topic, Action<int, long, AuditRecord> take, CancellationToken stop)
    {
        ConsumerConfig config = new() { BootstrapServers = _bootstrap, GroupId = topic, AutoOffsetReset = AutoOffsetReset.Earliest };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Subscribe(topic);
        while (true)
        {
            ConsumeResult<Ignore, byte[]> read = consumer.Consume(stop);
            ReadOnlySpan<byte> value = read.Message.Value;
            AuditRecord record = new(BinaryPrimitives.ReadInt32BigEndian(value), BinaryPrimitives.ReadInt32BigEndian(value[4..]));
            take(read.Partition.Value, read.Offset.Value, record);
        }
    }
}

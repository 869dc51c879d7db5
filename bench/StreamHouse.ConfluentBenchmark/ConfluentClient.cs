using Confluent.Kafka;

namespace StreamHouse.ConfluentBenchmark;

internal sealed class ConfluentClient(string address, string topic) : IMeasuredClient
{
    private readonly TopicPartition _partition = new(topic, 0);

    private readonly IProducer<Null, byte[]> _producer = new ProducerBuilder<Null, byte[]>(
        new ProducerConfig { BootstrapServers = address, EnableIdempotence = true, QueueBufferingMaxMessages = 10_000_000 }).Build();

    // By default the consumer pauses for a second whenever its queue is full.
    private readonly IConsumer<Ignore, byte[]> _consumer = new ConsumerBuilder<Ignore, byte[]>(
        new ConsumerConfig { BootstrapServers = address, GroupId = "bench", EnableAutoCommit = false, FetchQueueBackoffMs = 10 }).Build();

    public Task ProduceAsync(int count)
    {
        Message<Null, byte[]> record = new() { Value = new byte[100] };
        int delivered = 0;
        Action<DeliveryReport<Null, byte[]>> report = delivery => Interlocked.Add(ref delivered, delivery.Error.IsError ? 0 : 1);
        for (int i = 0; i < count; i++)
        {
            _producer.Produce(_partition, record, report);
        }
        _producer.Flush(CancellationToken.None);
        return delivered == count ? Task.CompletedTask : throw new IOException($"Only {delivered} of {count} records were delivered.");
    }

    public Task ConsumeAsync(int count)
    {
        // A second assignment could wait for the fetch of the first.
        if (_consumer.Assignment.Count == 0)
        {
            _consumer.Assign(new TopicPartitionOffset(_partition, 0));
        }
        for (int i = 0; i < count; i++)
        {
            _consumer.Consume(CancellationToken.None);
        }
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        _consumer.Dispose();
        return ValueTask.CompletedTask;
    }
}

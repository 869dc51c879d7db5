using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;

// Does the work of "streamctl bench" with Confluent.Kafka: writes records of 100 bytes to one partition, and reads them. Prints both rates.
if (args is not [string address, string topic, string number] || !int.TryParse(number, CultureInfo.InvariantCulture, out int count))
{
    await Console.Error.WriteLineAsync("usage: ADDRESS TOPIC COUNT");
    return 2;
}
TopicPartition partition = new(topic, 0);
Message<Null, byte[]> record = new() { Value = new byte[100] };

ProducerConfig producing = new() { BootstrapServers = address, EnableIdempotence = true, QueueBufferingMaxMessages = count };
using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(producing).Build();
await producer.ProduceAsync(partition, record);
int delivered = 0;
Action<DeliveryReport<Null, byte[]>> report = delivery => delivered += delivery.Error.IsError ? 0 : 1;
long began = Stopwatch.GetTimestamp();
for (int i = 0; i < count; i++)
{
    producer.Produce(partition, record, report);
}
producer.Flush(CancellationToken.None);
double produced = count / Stopwatch.GetElapsedTime(began).TotalSeconds;
if (delivered != count)
{
    await Console.Error.WriteLineAsync($"Only {delivered} of {count} records were delivered.");
    return 1;
}

// By default the consumer pauses for a second whenever its queue is full.
ConsumerConfig consuming = new() { BootstrapServers = address, GroupId = "bench", EnableAutoCommit = false, FetchQueueBackoffMs = 10 };
using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(consuming).Build();
consumer.Assign(new TopicPartitionOffset(partition, 0));
consumer.Consume(CancellationToken.None);
began = Stopwatch.GetTimestamp();
for (int i = 0; i < count; i++)
{
    consumer.Consume(CancellationToken.None);
}
double consumed = count / Stopwatch.GetElapsedTime(began).TotalSeconds;
Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{{\"produced\": {produced:F0}, \"consumed\": {consumed:F0}}}"));
return 0;

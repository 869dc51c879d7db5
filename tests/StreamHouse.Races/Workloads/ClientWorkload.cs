using System.Buffers.Binary;
using StreamHouse.Client;

namespace StreamHouse.Races.Workloads;

/// <summary>
/// Threads share a producer, and change or dispose of consumers that another thread reads. Groups, transactions, growing topics and compaction run
/// beside them. Records must arrive once and in order, and so must the reports of their delivery.
/// </summary>
internal sealed class ClientWorkload(StreamHouseClient client, Load load)
{
    private const string Topic = "streams";
    private const int Streams = 3;

    private static readonly ProducerOptions Eager = new()
    {
        Linger = TimeSpan.FromMilliseconds(1), BatchRecordsMax = 3, BufferBytesMax = 40_000, MetadataAgeMax = TimeSpan.FromMilliseconds(20),
    };

    private static readonly ConsumerOptions SmallSteps =
        new() { FetchBytesMax = 1024, PrefetchBytesMax = 16 * 1024, MetadataAgeMax = TimeSpan.FromMilliseconds(20) };

    private readonly long[] _acknowledged = new long[Streams];
    private readonly long[] _reported = new long[Streams];
    private readonly int[] _reporting = new int[Streams];
    private long _committed;

    public async Task RunAsync()
    {
        await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Streams });
        await client.Admin.CreateTopicAsync(
            new NewTopic("committed") { Partitions = 1, Config = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } });
        await using Producer shared = client.CreateProducer(Eager with { OnDelivery = OnDelivery });
        await using Producer transactional = client.CreateProducer(Eager with { TransactionalId = "races" });
        for (int i = 0; i < Streams; i++)
        {
            int stream = i;
            await ProduceAsync(shared, stream);
            load.Add("produce", () => ProduceAsync(shared, stream));
        }
        load.Add("dispose while reading", DisposeWhileReadingAsync);
        load.Add("assign twice", AssignTwiceAsync);
        load.Add("join and leave", JoinAndLeaveAsync);
        load.Add("join and leave", JoinAndLeaveAsync);
        load.Add("grow", GrowAsync);
        load.Add("transact", () => TransactAsync(transactional));
        await load.RunAsync();
    }

    private static void Check(ConsumedRecord record) => Values.Check(record.Value!.Value.Span, record.Partition, record.Offset);

    private static async Task<ConsumedRecord> FirstAsync(Consumer consumer)
    {
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        (await records.MoveNextAsync()).ShouldBeTrue();
        return records.Current;
    }

    private void OnDelivery(BatchDelivery delivery)
    {
        int partition = delivery.Partition;
        if (Interlocked.Increment(ref _reporting[partition]) != 1 || delivery.BaseOffset != _reported[partition])
        {
            WorkloadProcess.Fail($"{delivery} overlaps another report, or does not begin at {_reported[partition]}.");
        }
        _reported[partition] += delivery.RecordCount;
        Thread.Yield();
        Interlocked.Decrement(ref _reporting[partition]);
    }

    private async Task ProduceAsync(Producer producer, int stream)
    {
        long first = _acknowledged[stream];
        List<Task<RecordMetadata>> sent = [];
        for (int left = Random.Shared.Next(2, 12); left > 0; left--)
        {
            sent.Add(producer.SendAsync(Topic, default, Values.Of(stream, first + sent.Count), partition: stream).AsTask());
            if (Random.Shared.Next(3) == 0)
            {
                await sent[Random.Shared.Next(sent.Count)];
            }
        }
        if (Random.Shared.Next(4) == 0)
        {
            await producer.FlushAsync();
            Values.Expect(_reported[stream], first + sent.Count, "the reported end after a flush");
        }
        for (int i = 0; i < sent.Count; i++)
        {
            Values.Expect((await sent[i]).Offset, first + i, "the offset of a record");
        }
        Volatile.Write(ref _acknowledged[stream], first + sent.Count);
    }

    private async Task DisposeWhileReadingAsync()
    {
        int stream = Random.Shared.Next(Streams);
        long end = Volatile.Read(ref _acknowledged[stream]);
        long offset = Math.Max(0, end - 200);
        long last = Random.Shared.NextInt64(offset, end);
        Consumer consumer = client.CreateConsumer(SmallSteps);
        consumer.Assign(Topic, ConsumerStart.At(offset), [stream]);
        Task? disposal = null;
        try
        {
            await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
            {
                foreach (ref readonly Records.Record record in batch)
                {
                    Values.Expect(record.Offset, offset, "the offset of a record");
                    Values.Check(record.Value.Span, stream, offset++);
                }
                disposal ??= offset > last ? Task.Run(async () => await consumer.DisposeAsync()) : null;
            }
        }
        catch (ObjectDisposedException) when (disposal is not null)
        {
            await disposal;
        }
    }

    private async Task AssignTwiceAsync()
    {
        int stream = Random.Shared.Next(Streams);
        await using Consumer consumer = client.CreateConsumer(SmallSteps);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        await RealTime.PassAsync(Random.Shared.Next(20));
        consumer.Assign(Topic, ConsumerStart.At(1), [stream]);
        ConsumedRecord first = await FirstAsync(consumer);
        (first.Partition, first.Offset).ShouldBe((stream, 1));
        Check(first);
        consumer.Position(Topic, (stream + 1) % Streams).ShouldBeNull();
    }

    // The group commits nothing, so each member has records to read.
    private async Task JoinAndLeaveAsync()
    {
        GroupMemberOptions membership = new() { AutoCommit = false, HeartbeatInterval = TimeSpan.FromMilliseconds(20) };
        await using Consumer consumer = client.CreateConsumer(SmallSteps with { Group = "readers", Membership = membership });
        consumer.Subscribe([Topic]);
        ConsumedRecord first = await FirstAsync(consumer);
        Values.Expect(first.Offset, 0, "the first offset of a member");
        Check(first);
    }

    // A producer refreshes its metadata all the time while the topic gets more partitions. Then the topic is deleted.
    private async Task GrowAsync()
    {
        string topic = $"growing-{Guid.NewGuid():N}";
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 });
        await using (Producer producer = client.CreateProducer(Eager with { MetadataAgeMax = TimeSpan.FromMilliseconds(1) }))
        {
            for (int partitions = 1; partitions <= 3; partitions++)
            {
                Task growing = client.Admin.AlterTopicAsync(topic, new TopicChanges { Partitions = partitions + 1 });
                for (int offset = 0; offset < 3 || !growing.IsCompleted; offset++)
                {
                    RecordMetadata written = await producer.SendAsync(topic, default, Values.Of(0, offset), partition: partitions - 1);
                    Values.Expect(written.Offset, offset, "the offset in a new partition");
                }
                await growing;
            }
        }
        await client.Admin.DeleteTopicAsync(topic);
    }

    // Each committed transaction writes the next number. An aborted one writes -1, which no reader may see.
    private async Task TransactAsync(Producer producer)
    {
        long? first = null;
        foreach (long number in new[] { -1, ++_committed })
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
            RecordMetadata written = await producer.SendAsync("committed", "key"u8, Values.Of(0, number));
            first ??= written.Offset;
            await (number < 0 ? transaction.AbortAsync() : transaction.CommitAsync());
        }
        await using Consumer consumer = client.CreateConsumer(SmallSteps);
        consumer.Assign("committed", ConsumerStart.At(first!.Value), [0]);
        Values.Expect(BinaryPrimitives.ReadInt64BigEndian((await FirstAsync(consumer)).Value!.Value.Span[4..]), _committed, "the committed number");
    }
}

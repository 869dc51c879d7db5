using Confluent.Kafka;

namespace StreamHouse.IntegrationTests.Kafka.Transactions;

/// <summary>Copies the topic <c>NAME-in</c> to <c>NAME-out</c> in transactions, as a member of the group <c>NAME</c>.</summary>
internal sealed class ConfluentCopier : IDisposable
{
    public const int RecordsPerTransaction = 5;

    private readonly string _name;
    private readonly IProducer<string, string> _producer;
    private readonly IConsumer<string, string> _consumer;

    public ConfluentCopier(string bootstrap, string name, int timeoutMs = 60_000)
    {
        _name = name;
        _producer = new ProducerBuilder<string, string>(new ProducerConfig
        {
            BootstrapServers = bootstrap, TransactionalId = name, TransactionTimeoutMs = timeoutMs, ReconnectBackoffMaxMs = 200,
        }).SetLogHandler(static (_, _) => { }).Build();
        _producer.InitTransactions(Eventually.Limit);

        // A static member replaces its predecessor at once.
        _consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap, GroupId = name, GroupInstanceId = name, EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest, FetchWaitMaxMs = 20, ReconnectBackoffMaxMs = 200,
        }).SetLogHandler(static (_, _) => { }).Build();
        _consumer.Subscribe($"{name}-in");
    }

    /// <summary>Begins a transaction with the next records and their offsets.</summary>
    public void Prepare()
    {
        ConsumeResult<string, string>[] read =
            [.. Enumerable.Range(0, RecordsPerTransaction).Select(_ => _consumer.Consume(Eventually.Limit).ShouldNotBeNull("No input."))];
        _producer.BeginTransaction();
        Array.ForEach(read, record => _producer.Produce($"{_name}-out", record.Message));
        _producer.Flush(Eventually.Limit).ShouldBe(0);
        _producer.SendOffsetsToTransaction(
            read.GroupBy(r => r.TopicPartition).Select(p => new TopicPartitionOffset(p.Key, p.Last().Offset + 1)), _consumer.ConsumerGroupMetadata,
            Eventually.Limit);
    }

    public void Commit() => _producer.CommitTransaction(Eventually.Limit);

    /// <summary>Aborts, and returns to the group's offsets.</summary>
    public void Abort()
    {
        _producer.AbortTransaction(Eventually.Limit);
        foreach (TopicPartitionOffset committed in _consumer.Committed(Eventually.Limit))
        {
            _consumer.Seek(committed.Offset == Offset.Unset ? new TopicPartitionOffset(committed.TopicPartition, Offset.Beginning) : committed);
        }
    }

    public void Dispose()
    {
        _producer.Dispose();
        _consumer.Dispose();
    }
}

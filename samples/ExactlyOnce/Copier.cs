using System.Text;
using StreamHouse.Client;

namespace StreamHouse.Samples.ExactlyOnce;

/// <summary>
/// Commits the new records and the consumer's positions together. A transaction takes all batches that have arrived, so a slow commit makes the next
/// one larger. The consumer never calls the listener while the loop processes a batch.
/// </summary>
internal sealed class Copier(Consumer consumer, Producer producer, string output) : IRebalanceListener
{
    private const int RecordsMax = 10_000;

    private ProducerTransaction? _transaction;
    private int _records;

    public async Task RunAsync(string input)
    {
        consumer.Subscribe([input], this);
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
        {
            try
            {
                await CopyAsync(batch);
                if (_records >= RecordsMax || consumer.PrefetchedBytes <= batch.SizeBytes)
                {
                    await CommitAsync();
                }
            }
            catch (Exception e)
            {
                // The position is already past this batch, so the transaction must not commit after any error.
                await StartOverAsync(e.Message);
                if (e is not StreamHouseException { IsRetriable: true } and not StreamHouseException { IsOutcomeUnknown: true })
                {
                    throw;
                }
            }
        }
    }

    // The next owner of the partitions starts at the committed offsets.
    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        try
        {
            await CommitAsync();
        }
        catch (StreamHouseException e)
        {
            await StartOverAsync(e.Message);
        }
    }

    public async ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        await StartOverAsync("Another member may own the partitions.");

    private static List<(byte[]? Key, byte[] Value)> Transform(ConsumedBatch batch)
    {
        List<(byte[]? Key, byte[] Value)> records = [];
        foreach (ref readonly Records.Record record in batch)
        {
            records.Add((record.Key.ToArray(), Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(record.Value.Span).ToUpperInvariant())));
        }
        return records;
    }

    private async Task CopyAsync(ConsumedBatch batch)
    {
        _transaction ??= await producer.BeginTransactionAsync();
        foreach ((byte[]? key, byte[] value) in Transform(batch))
        {
            await producer.EnqueueAsync(output, key, value);
            _records++;
        }
    }

    private async Task CommitAsync()
    {
        if (_transaction is not null)
        {
            await _transaction.SendOffsetsAsync(consumer);
            await _transaction.CommitAsync();
            Console.WriteLine($"Copied {_records} records");
            (_transaction, _records) = (null, 0);
        }
    }

    // If a commit got no response, the group's offsets show its outcome. The consumer waits until the outcome is decided.
    private async Task StartOverAsync(string reason)
    {
        Console.WriteLine($"Returning to the committed offsets. {reason}");
        await (_transaction?.DisposeAsync() ?? ValueTask.CompletedTask);
        (_transaction, _records) = (null, 0);
        foreach (TopicPartition partition in consumer.Assignment)
        {
            consumer.Seek(partition.Topic, partition.Partition, ConsumerStart.Committed);
        }
    }
}

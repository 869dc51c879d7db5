using System.Runtime.CompilerServices;

namespace StreamHouse.Client;

/// <summary>Reads strings and objects. <see cref="IConsumer.Serializer"/> reads all types but strings and bytes.</summary>
public static class TypedConsuming
{
    /// <summary>Returns the consumer's records with their values as <typeparamref name="T"/>. It waits for new ones until it is cancelled.</summary>
    /// <exception cref="UnreadableRecordException">
    /// The partition is paused at that record, so no commit passes it. Read again for the other partitions, or call <see cref="Skip"/> first.
    /// </exception>
    /// <exception cref="StreamHouseException">A read has failed, perhaps that of a schema. Reading again continues at the same record.</exception>
    public static async IAsyncEnumerable<ConsumedRecord<T>> ReadAsync<T>(
        this IConsumer consumer, [EnumeratorCancellation] CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ValueReader<T> reader = new(consumer.Serializer);
        await foreach (ConsumedRecord record in consumer.WithCancellation(ct))
        {
            T value;
            try
            {
                value = await reader.ReadAsync(record.Value, new RecordPart(record.Topic, IsKey: false, record.Headers), ct);
            }
            catch (Exception e) when (reader.IsInterruption(e))
            {
                consumer.Seek(record.Topic, record.Partition, ConsumerStart.At(record.Offset));
                throw;
            }
            catch (Exception e)
            {
                consumer.Pause(record.Topic, [record.Partition]);
                consumer.Seek(record.Topic, record.Partition, ConsumerStart.At(record.Offset));
                throw new UnreadableRecordException(record, typeof(T), e);
            }
            yield return new ConsumedRecord<T>(value)
            {
                Topic = record.Topic,
                Partition = record.Partition,
                Offset = record.Offset,
                TimestampMs = record.TimestampMs,
                StoredKey = record.Key,
                Headers = record.Headers,
                IsTombstone = record.Value is null,
            };
        }
    }

    /// <summary>Resumes a partition after the record that has stopped it.</summary>
    /// <exception cref="InvalidOperationException">The partition has moved to another member.</exception>
    public static void Skip(this IConsumer consumer, UnreadableRecordException unreadable)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ArgumentNullException.ThrowIfNull(unreadable);
        ConsumedRecord record = unreadable.Record;
        consumer.Seek(record.Topic, record.Partition, ConsumerStart.At(record.Offset + 1));
        consumer.Resume(record.Topic, [record.Partition]);
    }
}

using System.Text;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>Reads partitions from the beginning. Checks that offsets are dense and that every record has its expected bytes.</summary>
internal static class LogReader
{
    /// <summary>Reads all records that exist now.</summary>
    public static Task<Dictionary<AuditPartition, List<AuditRecord>>> ReadAllAsync(
        StreamHouseClient client, IEnumerable<string> topics, CancellationToken ct) => ReadAllAsync(client, topics, AuditRecord.Identify, ct);

    /// <summary>Reads the values of all records that exist now.</summary>
    public static Task<Dictionary<AuditPartition, List<string>>> ReadValuesAsync(
        StreamHouseClient client, IEnumerable<string> topics, CancellationToken ct) =>
        ReadAllAsync(client, topics, record => Encoding.ASCII.GetString(record.Value!.Value.Span), ct);

    /// <summary>Reads the producer identity of all records that exist now.</summary>
    public static async Task<Dictionary<AuditPartition, List<AuditIdentity>>> ReadIdentitiesAsync(
        StreamHouseClient client, IEnumerable<string> topics, CancellationToken ct)
    {
        await using Consumer consumer = client.CreateConsumer();
        (Dictionary<AuditPartition, List<AuditIdentity>> logs, long missing) = await AssignAsync<AuditIdentity>(client, consumer, topics, ct);
        await using IAsyncEnumerator<ConsumedBatch> batches = consumer.ReadBatchesAsync(ct).GetAsyncEnumerator(ct);
        while (missing > 0 && await batches.MoveNextAsync())
        {
            missing -= AddIdentities(logs[new AuditPartition(batches.Current.Topic, batches.Current.Partition)], batches.Current.Encoded.Span);
        }
        return logs;
    }

    /// <summary>Reads continuously, through server restarts, until stopped.</summary>
    public static async Task FollowAsync(
        StreamHouseClient client, IEnumerable<string> topics, Dictionary<AuditPartition, List<AuditRecord>> seen, AuditLedger ledger, CancellationToken stop)
    {
        try
        {
            await using Consumer consumer = client.CreateConsumer();
            foreach (string topic in topics)
            {
                consumer.Assign(topic, ConsumerStart.Earliest);
            }
            await foreach (ConsumedRecord record in consumer.WithCancellation(stop))
            {
                Add(seen[new AuditPartition(record.Topic, record.Partition)], record, AuditRecord.Identify);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
        catch (Exception e)
        {
            ledger.Fault($"The reader beside the producers failed: {e}");
        }
    }

    private static async Task<Dictionary<AuditPartition, List<T>>> ReadAllAsync<T>(
        StreamHouseClient client, IEnumerable<string> topics, Func<ConsumedRecord, T> read, CancellationToken ct)
    {
        await using Consumer consumer = client.CreateConsumer();
        (Dictionary<AuditPartition, List<T>> logs, long missing) = await AssignAsync<T>(client, consumer, topics, ct);
        await foreach (ConsumedRecord record in consumer.Take((int)missing).WithCancellation(ct))
        {
            Add(logs[new AuditPartition(record.Topic, record.Partition)], record, read);
        }
        return logs;
    }

    // Returns an empty list for each partition, and the number of records to read.
    private static async Task<(Dictionary<AuditPartition, List<T>> Logs, long Records)> AssignAsync<T>(
        StreamHouseClient client, Consumer consumer, IEnumerable<string> topics, CancellationToken ct)
    {
        Dictionary<AuditPartition, List<T>> logs = [];
        long records = 0;
        foreach (string topic in topics)
        {
            foreach (OffsetInfo end in await client.Admin.ListOffsetsAsync(topic, OffsetSpec.Latest, ct: ct))
            {
                logs.Add(new AuditPartition(topic, end.Partition), []);
                records += end.Offset;
            }
            consumer.Assign(topic, ConsumerStart.Earliest);
        }
        return (logs, records);
    }

    private static int AddIdentities(List<AuditIdentity> log, ReadOnlySpan<byte> batches)
    {
        int before = log.Count;
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            batch.BaseOffset.ShouldBe(log.Count);
            for (int i = 0; i < batch.RecordCount; i++)
            {
                log.Add(new AuditIdentity(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence + i));
            }
        }
        return log.Count - before;
    }

    private static void Add<T>(List<T> log, ConsumedRecord record, Func<ConsumedRecord, T> read)
    {
        if (record.Offset != log.Count)
        {
            throw new InvalidDataException($"{record.Topic}/{record.Partition}: offset {record.Offset} came where {log.Count} was due.");
        }
        lock (log)
        {
            log.Add(read(record));
        }
    }
}

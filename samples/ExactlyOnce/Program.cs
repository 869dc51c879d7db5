// Copies a topic to another one and changes the values to upper case. Each record is copied exactly once, even if this program or the server is
// killed. Both topics must exist. Start it several times with different instance names, and the processes share the partitions.
//   dotnet run --project samples/ExactlyOnce [addresses] [input] [output] [instance]

using System.Text;
using StreamHouse.Client;

string[] addresses = (args.ElementAtOrDefault(0) ?? "http://127.0.0.1:50051").Split(',');
string input = args.ElementAtOrDefault(1) ?? "quick-start";
string output = args.ElementAtOrDefault(2) ?? "quick-start-upper";
string instance = args.ElementAtOrDefault(3) ?? "first";
string group = $"{input}-to-{output}";

await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = addresses });

// An instance keeps its names when it restarts. So it replaces its predecessor at once, and no one waits for a timeout.
await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = $"{group}-{instance}" });
await using Consumer consumer = client.CreateConsumer(new ConsumerOptions
{
    Group = group,
    Membership = new GroupMemberOptions { InstanceId = instance, AutoCommit = false },
});

try
{
    await producer.InitTransactionsAsync();
    consumer.Subscribe([input]);
    await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
    {
        try
        {
            await CopyAsync(batch);
        }
        catch (StreamHouseException e) when (e.IsRetriable || e.IsOutcomeUnknown)
        {
            // The group's offset tells whether the transaction has committed. The consumer waits until that is decided.
            Console.WriteLine($"Continuing at the committed offset. {e.Message}");
            consumer.Seek(batch.Topic, batch.Partition, ConsumerStart.Committed);
        }
    }
}
catch (StreamHouseException e)
{
    // For example, a newer process has the same instance name.
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}
return 0;

// The new records and the consumer's position are committed together. After an exception, disposing of the transaction aborts it.
async Task CopyAsync(ConsumedBatch batch)
{
    List<(byte[]? Key, byte[] Value)> records = Transform(batch);
    await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
    foreach ((byte[]? key, byte[] value) in records)
    {
        await producer.EnqueueAsync(output, key, value);
    }
    await transaction.SendOffsetsAsync(consumer);
    await transaction.CommitAsync();
    Console.WriteLine($"Copied {records.Count} records of {batch.Topic}/{batch.Partition} up to offset {batch.NextOffset}");
}

static List<(byte[]? Key, byte[] Value)> Transform(ConsumedBatch batch)
{
    List<(byte[]? Key, byte[] Value)> records = [];
    foreach (ref readonly StreamHouse.Records.Record record in batch)
    {
        records.Add((record.Key.ToArray(), Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(record.Value.Span).ToUpperInvariant())));
    }
    return records;
}

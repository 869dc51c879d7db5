using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.ConfluentBenchmark;

internal sealed class NativeClient(string address, string topic) : IMeasuredClient
{
    private readonly StreamHouseClient _client = new(address);

    public async Task ProduceAsync(int count)
    {
        byte[] value = new byte[100];
        await using Producer producer = _client.CreateProducer();
        for (int i = 0; i < count; i++)
        {
            await producer.EnqueueAsync(topic, default, value, partition: 0);
        }
        await producer.FlushAsync();
    }

    public async Task ConsumeAsync(int count)
    {
        await using Consumer consumer = _client.CreateConsumer();
        consumer.Assign(topic, ConsumerStart.Earliest);
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
        {
            count -= CountValues(batch);
            if (count <= 0)
            {
                return;
            }
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static int CountValues(ConsumedBatch batch)
    {
        int count = 0;
        foreach (ref readonly Record record in batch)
        {
            count += record.IsValueNull ? 0 : 1;
        }
        return count;
    }
}

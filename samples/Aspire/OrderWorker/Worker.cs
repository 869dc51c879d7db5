using StreamHouse.Client;

namespace StreamHouse.Samples.OrderWorker;

/// <summary>Writes a receipt for each order.</summary>
internal sealed class Worker(Consumer consumer, Producer producer) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        consumer.Subscribe(["orders"]);
        await foreach (ConsumedRecord order in consumer.WithCancellation(stoppingToken))
        {
            using var span = order.StartProcessing();
            await producer.SendAsync("receipts", "received"u8, order.Value, ct: stoppingToken);
        }
    }
}

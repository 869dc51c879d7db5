using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;

namespace StreamHouse.ConfluentBenchmark;

/// <summary>
/// Runs the same handler with the same serializer, and a scope for each record: by <c>AddConsumer</c>, by <c>AddQueue</c>, or in a loop
/// over Confluent.Kafka.
/// </summary>
internal static class TypedHandlers
{
    private static readonly JsonRecordSerializer Serializer = new(OrderJson.Default);

    public static async Task<double> MeasureAsync(string kind, string address, int count)
    {
        Tally tally = new(count);
        string group = $"bench-{Guid.NewGuid():N}";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(tally).AddTransient<OrderHandler>();
        if (kind is "streamhouse" or "queue")
        {
            builder.Services.AddStreamHouse(options => (options.Addresses, options.Serializer) = ([address], Serializer));
            _ = kind == "queue"
                ? builder.Services.AddQueue<Order, OrderHandler>("orders", group)
                : builder.Services.AddConsumer<Order, OrderHandler>("orders", group);
        }
        using IHost host = builder.Build();
        await host.StartAsync();
        if (kind.StartsWith("confluent", StringComparison.Ordinal))
        {
            ConsumerConfig config = new() { BootstrapServers = address, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest };
            // By default the consumer pauses for a second whenever its queue is full.
            config.FetchQueueBackoffMs = kind == "confluent" ? 10 : null;
            await LoopAsync(config, host.Services.GetRequiredService<IServiceScopeFactory>(), tally);
        }
        while (kind == "serializer" && !tally.Rate.IsCompleted)
        {
            tally.Add(Serializer.Deserialize<Order>("""{"id":1234567,"customer":"customer-567","item":"book","count":2,"total":19.9}"""u8));
        }
        double rate = await tally.Rate;
        await host.StopAsync();
        return rate;
    }

    // An offset is stored after its record is done, as with handlers. By default it would be stored before.
    private static async Task LoopAsync(ConsumerConfig config, IServiceScopeFactory scopes, Tally tally)
    {
        config.EnableAutoOffsetStore = false;
        using IConsumer<string, Order> consumer = new ConsumerBuilder<string, Order>(config).SetValueDeserializer(new OrderReader()).Build();
        consumer.Subscribe("orders");
        while (!tally.Rate.IsCompleted)
        {
            ConsumeResult<string, Order> record = consumer.Consume();
            await using (AsyncServiceScope scope = scopes.CreateAsyncScope())
            {
                await scope.ServiceProvider.GetRequiredService<OrderHandler>().HandleAsync(record.Message.Key, record.Message.Value);
            }
            consumer.StoreOffset(record);
        }
        consumer.Close();
    }

    private sealed class OrderReader : IDeserializer<Order>
    {
        public Order Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => Serializer.Deserialize<Order>(data);
    }

    private sealed class OrderHandler(Tally tally) : IRecordHandler<Order>
    {
        public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct) => HandleAsync(record.Key, record.Value);

        public Task HandleAsync(string? key, Order order)
        {
            tally.Add(key == order.Customer ? order : throw new InvalidDataException($"Order {order.Id} has the key {key}."));
            return Task.CompletedTask;
        }
    }

    /// <summary>Times the second half of the records. The first half joins the group and compiles the code.</summary>
    private sealed class Tally(int count)
    {
        private readonly TaskCompletionSource<double> _rate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _began;
        private int _done;

        public Task<double> Rate => _rate.Task;

        public void Add(Order order)
        {
            int done = Interlocked.Add(ref _done, Math.Sign(order.Count));
            if (done == count / 2)
            {
                _began = Stopwatch.GetTimestamp();
            }
            else if (done == count)
            {
                _rate.SetResult(count / 2 / Stopwatch.GetElapsedTime(_began).TotalSeconds);
            }
        }
    }
}

internal sealed record Order(int Id, string Customer, string Item, int Count, decimal Total);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
internal sealed partial class OrderJson : JsonSerializerContext;

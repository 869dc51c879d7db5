// Writes an invoice for each order. Create the topics orders and invoices, start it, and then:
//   streamctl produce orders --key alice '{"id": 1, "total": 9.5}'
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddStreamHouse(options =>
{
    options.Addresses = [builder.Configuration["address"] ?? "http://127.0.0.1:50051"];
    options.Serializer = new JsonRecordSerializer(ShopJson.Default);
    // With --instance NAME, the service gets its partitions back at once after a kill.
    options.Consumer = new() { Membership = new() { InstanceId = builder.Configuration["instance"] } };
}).AddConsumer<Order, OrderHandler>("orders", group: "billing", handler => handler.CommitInterval = TimeSpan.FromMilliseconds(100));
await builder.Build().RunAsync();

internal sealed record Order(int Id, decimal Total);

internal sealed record Invoice(int Order, decimal Due);

internal sealed class OrderHandler(IProducer producer) : IRecordHandler<Order>
{
    public async Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct)
    {
        await producer.SendAsync("invoices", record.Key, new Invoice(record.Value.Id, record.Value.Total * 1.2m), ct);
        Console.WriteLine($"Billed {record.Key} for order {record.Value.Id}");
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Invoice))]
internal sealed partial class ShopJson : JsonSerializerContext;

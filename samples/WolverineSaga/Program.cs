using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.Kafka;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.UseWolverine(wolverine =>
{
    wolverine.UseKafka(builder.Configuration["Kafka"] ?? "127.0.0.1:9092").AutoProvision().BeginAtEarliest().UseReadCommitted();
    wolverine.PublishMessage<OrderPlaced>().ToKafkaTopic("checkouts");
    wolverine.ListenToKafkaTopic("checkouts");
    wolverine.ListenToKafkaTopic("prices");
    wolverine.ListenToKafkaTopic("replies").UseForReplies();
});
using IHost host = builder.Build();
await host.StartAsync();

using IServiceScope scope = host.Services.CreateScope();
IMessageBus bus = scope.ServiceProvider.GetRequiredService<IMessageBus>();
Price price = await bus.EndpointFor(new Uri("kafka://topic/prices")).InvokeAsync<Price>(new AskPrice("tea"), timeout: TimeSpan.FromMinutes(1));
Console.WriteLine($"Tea costs {price.Amount}");
await bus.PublishAsync(new OrderPlaced(Guid.NewGuid()));
await host.WaitForShutdownAsync();

public record AskPrice(string Item);

public record Price(decimal Amount);

public record OrderPlaced(Guid Id);

public record PaymentDue(Guid Id) : TimeoutMessage(TimeSpan.FromSeconds(2));

public static class PriceHandler
{
    public static Price Handle(AskPrice question) => new(3);
}

public class Checkout : Saga
{
    public Guid Id { get; set; }

    public static (Checkout, PaymentDue) Start(OrderPlaced order) => (new Checkout { Id = order.Id }, new PaymentDue(order.Id));

    public async Task Handle(PaymentDue due)
    {
        await Console.Out.WriteLineAsync("The order was not paid");
        MarkCompleted();
    }
}

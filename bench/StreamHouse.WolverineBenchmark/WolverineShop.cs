using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Kafka;
using Wolverine.Postgresql;

namespace StreamHouse.WolverineBenchmark;

internal sealed class WolverineShop : IShop
{
    public void Configure(HostApplicationBuilder builder, string server, string database) => builder.UseWolverine(wolverine =>
    {
        wolverine.Durability.Mode = DurabilityMode.Solo;
        wolverine.PersistMessagesWithPostgresql(database);
        wolverine.Services.AddDbContextWithWolverineIntegration<WolverineDb>(db => db.UseNpgsql(database));
        wolverine.Policies.AutoApplyTransactions();
        wolverine.UseKafka(server).BeginAtEarliest();
        wolverine.PublishMessage<Order>().ToKafkaTopic("orders").UseDurableOutbox();
        wolverine.ListenToKafkaTopic("orders").UseDurableInbox();
    });

    public ShopDb DbOf(IServiceProvider scope) => scope.GetRequiredService<WolverineDb>();

    public async Task PlaceAsync(IServiceProvider scope, Order order)
    {
        IDbContextOutbox<WolverineDb> outbox = scope.GetRequiredService<IDbContextOutbox<WolverineDb>>();
        outbox.DbContext.Orders.Add(order);
        await outbox.PublishAsync(order, new DeliveryOptions { PartitionKey = order.Customer });
        await outbox.SaveChangesAndFlushMessagesAsync();
    }
}

public sealed class WolverineDb(DbContextOptions<WolverineDb> options) : ShopDb(options);

public static class OrderHandler
{
    public static void Handle(Order order, WolverineDb db) => db.Bill(order);
}

using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;

namespace StreamHouse.WolverineBenchmark;

internal sealed class NativeShop(bool billsInBatches) : IShop
{
    public void Configure(HostApplicationBuilder builder, string server, string database)
    {
        // Wolverine's registration builds the options only once too.
        builder.Services.AddDbContext<Db>(db => db.UseNpgsql(database), optionsLifetime: ServiceLifetime.Singleton);
        builder.Services.AddStreamHouse(client => client.Addresses = [server]).AddOutbox<Db>($"shop-{Guid.NewGuid()}");
        if (billsInBatches)
        {
            builder.Services.AddConsumer<Order, BatchBilling>("orders", "billing", consumer => consumer.UseInbox<Db>());
        }
        else
        {
            builder.Services.AddConsumer<Order, Billing>("orders", "billing", consumer => consumer.UseInbox<Db>());
        }
    }

    public ShopDb DbOf(IServiceProvider scope) => scope.GetRequiredService<Db>();

    public Task PlaceAsync(IServiceProvider scope, Order order)
    {
        ShopDb db = DbOf(scope);
        db.Orders.Add(order);
        db.Publish("orders", order.Customer, order);
        return db.SaveChangesAsync();
    }

    private sealed class Db(DbContextOptions<Db> options) : ShopDb(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
    }

    private sealed class Billing(Db db) : IRecordHandler<Order>
    {
        public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct)
        {
            db.Bill(record.Value);
            return Task.CompletedTask;
        }
    }

    private sealed class BatchBilling(Db db) : IBatchHandler<Order>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<Order>> records, CancellationToken ct)
        {
            foreach (ConsumedRecord<Order> record in records)
            {
                db.Bill(record.Value);
            }
            return Task.CompletedTask;
        }
    }
}

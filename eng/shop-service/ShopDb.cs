using Microsoft.EntityFrameworkCore;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;

namespace StreamHouse.ShopService;

/// <summary>A customer's orders are numbered in the order of their commits.</summary>
[PrimaryKey(nameof(Customer), nameof(Number))]
public sealed record Order(string Customer, int Number, Guid Id);

/// <summary>The event of an order in the next version of the service. The present one has no handler for it.</summary>
public sealed record GiftOrder(string Customer, int Number, Guid Id);

/// <summary>Its key comes from the database, so an order that is handled twice gets two.</summary>
public sealed class Invoice
{
    public int Id { get; set; }

    public Guid Order { get; set; }
}

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public Order Place(string customer, int number)
    {
        Order order = new(customer, number, Guid.NewGuid());
        Orders.Add(order);
        this.Publish("orders", customer, order);
        return order;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
}

public sealed class Billing(ShopDb db) : IRecordHandler<Order>, IRecordHandler<GiftOrder>
{
    public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct) => Bill(record.Value);

    public Task HandleAsync(ConsumedRecord<GiftOrder> record, CancellationToken ct) => Bill(new(record.Value.Customer, record.Value.Number, record.Value.Id));

    private Task Bill(Order order)
    {
        db.Invoices.Add(new Invoice { Order = order.Id });
        db.Publish("invoices", order.Customer, order);
        return Task.CompletedTask;
    }
}

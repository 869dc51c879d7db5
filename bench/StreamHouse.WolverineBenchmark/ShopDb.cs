using Microsoft.EntityFrameworkCore;

namespace StreamHouse.WolverineBenchmark;

public sealed record Order(Guid Id, string Customer, decimal Total);

/// <summary>It has an id of its own, so an order that is handled twice gets two.</summary>
public sealed record Invoice(Guid Id, Guid Order);

public abstract class ShopDb(DbContextOptions options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public void Bill(Order order) => Invoices.Add(new Invoice(Guid.CreateVersion7(), order.Id));
}

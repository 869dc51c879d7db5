using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace StreamHouse.WolverineBenchmark;

/// <summary>Only the two saves, without any message. No shop that saves each invoice alone can be faster.</summary>
internal sealed class PlainShop : IShop
{
    public void Configure(HostApplicationBuilder builder, string server, string database) =>
        builder.Services.AddDbContext<Db>(db => db.UseNpgsql(database), optionsLifetime: ServiceLifetime.Singleton);

    public ShopDb DbOf(IServiceProvider scope) => scope.GetRequiredService<Db>();

    public async Task PlaceAsync(IServiceProvider scope, Order order)
    {
        DbOf(scope).Orders.Add(order);
        await DbOf(scope).SaveChangesAsync();

        await using AsyncServiceScope billing = scope.CreateAsyncScope();
        DbOf(billing.ServiceProvider).Bill(order);
        await DbOf(billing.ServiceProvider).SaveChangesAsync();
    }

    private sealed class Db(DbContextOptions<Db> options) : ShopDb(options);
}

using Microsoft.Extensions.Hosting;

namespace StreamHouse.WolverineBenchmark;

/// <summary>Saves each order with its event through an outbox, and bills it through an inbox.</summary>
internal interface IShop
{
    void Configure(HostApplicationBuilder builder, string server, string database);

    ShopDb DbOf(IServiceProvider scope);

    Task PlaceAsync(IServiceProvider scope, Order order);
}

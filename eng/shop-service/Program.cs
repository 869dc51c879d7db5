using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;

namespace StreamHouse.ShopService;

internal static class Program
{
    private const string Usage =
        """
        usage: shop-service sell SERVERS DATABASE            places orders until it reads a line; relays and bills until its input ends
               shop-service sell-gifts SERVERS DATABASE      is the next version of that, with another type of event
               shop-service announce SERVERS ADDRESS         is an instance of the service "shop" until its input ends
               shop-service fill SERVERS DATABASE RECORDS    saves records without relaying them
               shop-service relay SERVERS DATABASE NAME      measures how fast it relays them
               shop-service save SERVERS DATABASE KIND       measures the saves of 64 savers, each with a second "row" or a "record"
               shop-service follow SERVERS DATABASE NAME     measures the time from a commit to its record
        """;

    private static async Task<int> Main(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFilter("Microsoft", LogLevel.Critical).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        IServiceCollection services = builder.Services.AddStreamHouse(client => client.Addresses = [.. args[1].Split(',')]);
        services.AddDbContextPool<ShopDb>(db => Provider.Connect(db, args[2]));
        Func<IHost, Task> work;
        switch (args)
        {
            case ["sell" or "sell-gifts", _, _]:
                services.AddOutbox<ShopDb>("shop", outbox => outbox.LeaseDuration = TimeSpan.FromSeconds(3));
                services.AddQueue<Order, Billing>("orders", "billing", ConfigureBilling);
                bool sellsGifts = args[0] == "sell-gifts";
                if (sellsGifts)
                {
                    services.AddQueue<GiftOrder, Billing>("orders", "billing", ConfigureBilling);
                }
                work = host => Selling.RunAsync(host, sellsGifts);
                break;
            case ["announce", _, var address]:
                services.AddServiceInstance(new("shop", address), TimeSpan.FromSeconds(6));
                work = _ => Task.Run(Console.In.ReadToEnd);
                break;
            case ["fill", _, _, var records]:
                services.AddOutbox<ShopDb>("shop", outbox => outbox.Relays = false);
                work = host => RelayBenchmark.FillAsync(host, int.Parse(records, CultureInfo.InvariantCulture));
                break;
            case ["relay", _, _, var name]:
                services.AddOutbox<ShopDb>(name);
                work = RelayBenchmark.MeasureAsync;
                break;
            case ["save", _, _, var kind]:
                services.AddOutbox<ShopDb>("shop", outbox => outbox.Relays = false);
                work = host => SaveBenchmark.MeasureRateAsync(host, publishes: kind == "record");
                break;
            case ["follow", _, _, var name]:
                services.AddOutbox<ShopDb>(name);
                work = SaveBenchmark.MeasureDelayAsync;
                break;
            default:
                await Console.Error.WriteLineAsync(Usage);
                return 2;
        }
        using IHost running = builder.Build();
        await running.StartAsync();
        await work(running);
        await running.StopAsync();
        return 0;
    }

    private static void ConfigureBilling(QueueHandlerOptions queue)
    {
        queue.UseInbox<ShopDb>();
        queue.LockDuration = TimeSpan.FromSeconds(5);
        queue.BackoffMax = TimeSpan.FromSeconds(2);
        queue.DeliveriesMax = 10;
    }
}

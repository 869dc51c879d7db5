using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace StreamHouse.WolverineBenchmark;

/// <summary>Measures how many orders a shop places and bills in a second of processor time. As many orders warm it up before.</summary>
internal static class Program
{
    private const int Savers = 32, Customers = 1000;

    private static async Task<int> Main(string[] args)
    {
        if (args is not [("plain" or "wolverine" or "single" or "batches") and var kind, var server, var database, var count])
        {
            await Console.Error.WriteLineAsync("usage: plain|wolverine|single|batches SERVER DATABASE ORDERS");
            return 2;
        }
        int orders = int.Parse(count, CultureInfo.InvariantCulture);
        IShop shop = kind switch
        {
            "plain" => new PlainShop(),
            "wolverine" => new WolverineShop(),
            _ => new NativeShop(billsInBatches: kind == "batches"),
        };
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        shop.Configure(builder, server, database);
        using IHost host = builder.Build();
        await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
        ShopDb db = shop.DbOf(scope.ServiceProvider);
        await db.Database.EnsureCreatedAsync();
        await host.StartAsync();

        await SellAsync(first: 0);
        (double machine, TimeSpan service) = (MachineSeconds(), Environment.CpuUsage.TotalTime);
        await SellAsync(first: orders);
        Console.WriteLine($"machine {orders / (MachineSeconds() - machine):F0}");
        Console.WriteLine($"service {orders / (Environment.CpuUsage.TotalTime - service).TotalSeconds:F0}");

        await host.StopAsync();
        int billed = await db.Invoices.Select(invoice => invoice.Order).Distinct().CountAsync();
        return billed == 2 * orders && await db.Invoices.CountAsync() == billed ? 0 : 1;

        async Task SellAsync(int first)
        {
            await Parallel.ForAsync(first, first + orders, new ParallelOptions { MaxDegreeOfParallelism = Savers }, async (number, _) =>
            {
                await using AsyncServiceScope request = host.Services.CreateAsyncScope();
                await shop.PlaceAsync(request.ServiceProvider, new Order(Guid.CreateVersion7(), $"customer-{number % Customers}", number));
            });
            while (await db.Invoices.CountAsync() < first + orders)
            {
                await Task.Delay(200);
            }
        }
    }

    // The ticks of user, nice, system, irq and softirq. They include the database and the server.
    private static double MachineSeconds()
    {
        long[] ticks = [.. File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(long.Parse)];
        return (ticks[0] + ticks[1] + ticks[2] + ticks[5] + ticks[6]) / 100.0;
    }
}

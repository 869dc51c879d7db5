using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Logging;
using StreamHouse.Testing;

namespace Shop.Tests;

/// <summary>The shop with a test server in place of Kafka. The tests of one class share both.</summary>
public sealed class ShopFactory : WebApplicationFactory<Program>, IAsyncLifetime
{
    public TestServer Broker { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Broker = await TestServer.StartAsync(new TestServerOptions { Topics = { ["orders"] = 1 } });

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Broker.DisposeAsync();
    }

    protected override void ConfigureWebHost(IWebHostBuilder builder) =>
        builder.UseSetting("ConnectionStrings:kafka", Broker.BootstrapServers).ConfigureLogging(logging => logging.ClearProviders());
}

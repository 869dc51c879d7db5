using Microsoft.Extensions.DependencyInjection;
using StreamHouse.FrontEnds.Http;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Http;

/// <summary>Gives each test an HTTP server with a <see cref="MemoryBroker"/>.</summary>
public abstract class HttpApiTest : IAsyncLifetime
{
    internal MemoryBroker Broker { get; } = new();

    internal HttpTestServer Server { get; private set; } = null!;

    internal virtual HttpApiOptions Options => new();

    internal virtual TimeProvider Clock => PacedClock.Instance;

    public async ValueTask InitializeAsync() => Server = await HttpTestServer.StartAsync(Broker, Options, services => services.AddSingleton(Clock));

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

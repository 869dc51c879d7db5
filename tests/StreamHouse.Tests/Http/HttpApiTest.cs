using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Http;

/// <summary>Gives each test an HTTP server on the real engine.</summary>
public abstract class HttpApiTest : IAsyncLifetime
{
    private EngineRig _engine = null!;

    internal FaultyBroker Faults => _engine.Faults;

    internal IBroker Broker => Faults.Broker;

    internal HttpTestServer Server { get; private set; } = null!;

    internal virtual HttpApiOptions Options => new();

    internal virtual TimeProvider Clock => PacedClock.Instance;

    public async ValueTask InitializeAsync()
    {
        _engine = await EngineRig.StartAsync();
        Server = await HttpTestServer.StartAsync(Broker, Options, services => services.AddSingleton(Clock));
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        await _engine.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

using System.Net;
using StreamHouse.Services.Listening;

namespace StreamHouse.Services.Features;

/// <summary>Serves the <see cref="WebModule"/>s of one port.</summary>
internal sealed class WebPort(PlannedPort port, int connectionsMax, WebModule[] modules, ServerParts parts) : IListener
{
    private readonly WebListener _listener = new(
        new WebEndpoint(port.Kind, port.Setting, port.Address, connectionsMax) { Tls = port.Tls }, parts.Get<ILoggerFactory>(),
        services =>
        {
            parts.AddTo(services);
            Array.ForEach(modules, module => module.Register?.Invoke(services, parts));
        },
        app =>
        {
            Array.ForEach(modules, module => module.BeforeLogin?.Invoke(app));
            Array.ForEach(modules, module => module.Map?.Invoke(app));
        });

    public async Task<IReadOnlyList<IPEndPoint>> StartAsync() => [await _listener.StartAsync(CancellationToken.None)];

    public int CountConnections(PlannedPort port) => _listener.Connections;

    public void NoteStopping() => Array.ForEach(modules, module => module.Stopping?.Invoke(_listener.Services));

    public void DropConnections(bool forGood) => _listener.DropConnections(forGood);

    public Task StopAsync(CancellationToken ct) => _listener.StopAsync(ct);

    public ValueTask DisposeAsync() => _listener.DisposeAsync();
}

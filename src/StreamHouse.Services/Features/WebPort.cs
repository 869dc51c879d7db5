using System.Net;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;

namespace StreamHouse.Services.Features;

/// <summary>
/// Serves the <see cref="WebModule"/>s of one port. ASP.NET Core takes longer to start than all the rest, so a unified server only binds the port,
/// and starts it for the first client. A fleet's servers start it at once, because requests that others forward must not wait. Thread-safe.
/// </summary>
internal sealed class WebPort(PlannedPort port, int connectionsMax, WebModule[] modules, ServerParts parts) : IListener
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly WebEndpoint _endpoint = new(port.Kind, port.Setting, port.Address, connectionsMax) { Tls = port.Tls };
    private readonly Lock _gate = new();
    private WaitingSocket? _socket;
    private Task _serving = Task.CompletedTask;
    private WebListener? _listener;
    private bool _isClaimed;
    private bool _isClosed;
    private bool _isStopping;
    private bool _dropsAll;

    public async Task<IReadOnlyList<IPEndPoint>> StartAsync()
    {
        if (port.Protocol == BoundListener.Peers)
        {
            // The host has bound this port before the engine, and decrypts its connections.
            return [await ServeAsync(_endpoint with { Connections = parts.Get<StreamConnections>(), Tls = null }) ?? port.Address];
        }
        _socket = new WaitingSocket(_endpoint);
        if (parts.Settings.Get<ServerOptions>().IsDistributed)
        {
            await ServeAsync(_endpoint with { Socket = _socket.Socket });
        }
        else
        {
            _serving = ServeFirstClientAsync(_socket);
        }
        return [_socket.Address];
    }

    public int CountConnections(PlannedPort port) => Volatile.Read(ref _listener)?.Connections ?? 0;

    public void NoteStopping()
    {
        lock (_gate)
        {
            _isStopping = true;
            TellModulesIfStopping();
        }
    }

    public void DropConnections(bool forGood)
    {
        WebListener? listener;
        lock (_gate)
        {
            _dropsAll |= forGood;
            listener = _listener;
        }
        listener?.DropConnections(forGood);
    }

    public async Task StopAsync(CancellationToken ct)
    {
        await SettleAsync();
        await (_listener?.StopAsync(ct) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await SettleAsync();
        await (_listener?.DisposeAsync() ?? ValueTask.CompletedTask);
        _socket?.Dispose();
    }

    // Afterwards the port either is served, or never will be.
    private Task SettleAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            if (!_isClaimed)
            {
                _socket?.Dispose();
            }
        }
        return _serving;
    }

    private async Task ServeFirstClientAsync(WaitingSocket socket)
    {
        while (await socket.WaitForClientAsync() && !Volatile.Read(ref _isClosed))
        {
            try
            {
                await ServeAsync(_endpoint with { Socket = socket.Socket });
                return;
            }
            catch (Exception e)
            {
                parts.Get<ILoggerFactory>().CreateLogger("StreamHouse.Server").PortNotServed(e, port.Kind);
                if (_listener is not null)
                {
                    // Kestrel starts only once. Its clients are refused from now on, so that they do not wait.
                    socket.Dispose();
                    return;
                }

                // The process may lack memory or file descriptors for now.
                await Task.Delay(RetryDelay);
            }
        }
    }

    private async Task<IPEndPoint?> ServeAsync(WebEndpoint endpoint)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }
            _isClaimed = true;
        }
        WebListener listener = new(endpoint, parts.Get<ILoggerFactory>(), Register, Map);
        lock (_gate)
        {
            Volatile.Write(ref _listener, listener);
            if (_dropsAll)
            {
                listener.DropConnections(forGood: true);
            }
            TellModulesIfStopping();
        }
        return await listener.StartAsync(CancellationToken.None);
    }

    private void Register(IServiceCollection services)
    {
        parts.AddTo(services);
        Array.ForEach(modules, module => module.Register?.Invoke(services, parts));
    }

    private void Map(WebApplication app)
    {
        Array.ForEach(modules, module => module.BeforeLogin?.Invoke(app));
        Array.ForEach(modules, module => module.Map?.Invoke(app));
    }

    private void TellModulesIfStopping()
    {
        if (_isStopping && _listener is { } listener)
        {
            Array.ForEach(modules, module => module.Stopping?.Invoke(listener.Services));
        }
    }
}

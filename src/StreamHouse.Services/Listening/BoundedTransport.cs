using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Listening;

/// <summary>Limits the open connections of a Kestrel listener. Thread-safe.</summary>
/// <remarks>
/// Kestrel's own limit refuses a connection after accepting it, but accepts the next ones before the refused one is closed. A flood of connections
/// could thus use all file descriptors. This transport closes a refused connection before it accepts the next one.
/// </remarks>
/// <param name="name">Name of the listener for the log.</param>
/// <param name="connectionsMax">Maximum open connections.</param>
/// <param name="sockets">Accepts the connections.</param>
/// <param name="logs">Creates the logger.</param>
internal sealed class BoundedTransport(string name, int connectionsMax, IConnectionListenerFactory sockets, ILoggerFactory logs)
    : IConnectionListenerFactory
{
    private readonly ILogger _log = logs.CreateLogger("StreamHouse.Server");
    private readonly LogThrottle _refusals = new(TimeProvider.System);
    private readonly ConnectionShares _shares = new(connectionsMax, connectionsMax);
    private readonly ConcurrentDictionary<ConnectionContext, bool> _connections = new();
    private bool _dropsAll;

    /// <summary>Number of open connections. A connection counts until its socket is closed.</summary>
    public int Open => _shares.Count;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(this, await sockets.BindAsync(endpoint, cancellationToken));

    /// <summary>Aborts all connections. With <paramref name="forGood"/>, it also aborts every later one.</summary>
    public void Drop(bool forGood)
    {
        if (forGood)
        {
            Interlocked.Exchange(ref _dropsAll, true);
        }
        foreach ((ConnectionContext connection, _) in _connections)
        {
            connection.Abort();
        }
    }

    private bool TryOpen(IPAddress address)
    {
        if (_shares.TryOpen(address) == ConnectionRefusal.None)
        {
            return true;
        }
        if (_refusals.TryEnter())
        {
            _log.ConnectionsRefused(name, connectionsMax);
        }
        return false;
    }

    // Drop sets its flag before it reads the table, and this reads the flag after adding. So one of them sees every connection.
    private CountedConnection Track(ConnectionContext connection, IPAddress address)
    {
        if (connection.Features.Get<IConnectionSocketFeature>() is { } accepted)
        {
            SendBuffers.Limit(accepted.Socket, Open);
        }
        _connections.TryAdd(connection, true);
        Interlocked.MemoryBarrier();
        if (_dropsAll)
        {
            connection.Abort();
        }
        return new CountedConnection(connection, () =>
        {
            _connections.TryRemove(connection, out _);
            _shares.Close(address);
        });
    }

    private sealed class Listener(BoundedTransport transport, IConnectionListener listener) : IConnectionListener
    {
        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await listener.AcceptAsync(cancellationToken) is { } connection)
            {
                IPAddress address = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
                if (transport.TryOpen(address))
                {
                    return transport.Track(connection, address);
                }
                await connection.DisposeAsync();
            }
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}

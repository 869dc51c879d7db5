using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Connections;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Logs;
using StreamHouse.Services.Security;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// The Kafka ports, on plain sockets. A large request is received directly into its final buffer, which web servers cannot do.
/// </summary>
internal sealed class KafkaListener : IAsyncDisposable
{
    private const int Backlog = 1024;
    private static readonly TimeSpan Sweep = TimeSpan.FromSeconds(1);

    private readonly KafkaServices _services;
    private readonly AccessControl _access;
    private readonly IReadOnlyList<KafkaEndpoint> _endpoints;
    private readonly List<Socket> _sockets = [];
    private ClientSockets? _clients;
    private readonly ConnectionTable _table;
    private readonly CancellationTokenSource _stopping = new();
    private readonly BackgroundLoops _background;
    private readonly List<Task> _loops = [];
    private readonly LogThrottle _refusals;
    private bool _dropsAll;

    /// <param name="endpoints">The endpoints to listen on.</param>
    /// <param name="services">The services that all connections share.</param>
    /// <param name="access">The server's access control.</param>
    /// <param name="background">Runs the listener's loops.</param>
    public KafkaListener(IReadOnlyList<KafkaEndpoint> endpoints, KafkaServices services, AccessControl access, BackgroundLoops background)
    {
        _access = access;
        _background = background;
        _endpoints = endpoints;
        _services = services;
        _table = new ConnectionTable(services.Options);
        _refusals = new LogThrottle(services.Clock);
    }

    /// <summary>Sends clients away while the server has stepped aside.</summary>
    public ClientDismissal? Dismissal { get; init; }

    /// <summary>Ends the connections that must learn of a split.</summary>
    public SplitNotices? Notices { get; init; }

    /// <summary>Chooses how connections use their sockets.</summary>
    public Platform Platform { get; init; }

    /// <summary>Number of open connections.</summary>
    public int Connections => _table.Count;

    /// <summary>What all connections share, such as the memory for requests.</summary>
    public KafkaServices Services => _services;

    /// <summary>Number of open connections of one listener.</summary>
    public int ConnectionsOf(string listener) => _table.Connections.Count(connection => connection.Client.Listener == listener);

    /// <summary>Binds the ports and starts accepting connections.</summary>
    /// <returns>The listeners' names and bound addresses, in their configured order.</returns>
    /// <exception cref="StartupException">An address cannot be bound.</exception>
    public IReadOnlyList<(string Name, IPEndPoint Endpoint)> Start()
    {
        foreach (KafkaEndpoint endpoint in _endpoints)
        {
            _sockets.Add(Bind(endpoint));
        }
        _clients = OpenClientSockets();
        for (int i = 0; i < _sockets.Count; i++)
        {
            (Socket socket, KafkaEndpoint endpoint) = (_sockets[i], _endpoints[i]);
            _loops.Add(_background.RunAsync(BackgroundLoop.KafkaAccept, _ => AcceptAsync(socket, endpoint), _stopping.Token));
        }
        _loops.Add(_background.RunAsync(BackgroundLoop.KafkaTimeouts, SweepAsync, _stopping.Token));
        return [.. _endpoints.Zip(_sockets, static (e, s) => (e.Name, (IPEndPoint)s.LocalEndPoint!))];
    }

    /// <summary>Closes all connections without an answer. With <paramref name="forGood"/>, it also closes every later one.</summary>
    public void DropConnections(bool forGood)
    {
        if (forGood)
        {
            Interlocked.Exchange(ref _dropsAll, true);
        }
        foreach (KafkaConnection connection in _table.Connections)
        {
            connection.Abort();
        }
    }

    /// <summary>Stops accepting, completes requests in progress until <paramref name="ct"/> is cancelled, then closes all connections.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        if (_stopping.IsCancellationRequested)
        {
            return;
        }
        await _stopping.CancelAsync();
        foreach (Socket socket in _sockets)
        {
            socket.Dispose();
        }
        await Task.WhenAll(_loops);
        foreach (KafkaConnection connection in _table.Connections)
        {
            connection.End();
        }
        while (_table.Count > 0 && !ct.IsCancellationRequested)
        {
            await Task.Delay(5, CancellationToken.None);
        }
        DropConnections(forGood: true);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(new CancellationToken(canceled: true));
        _clients?.Dispose();
        _stopping.Dispose();
    }

    private static Socket Bind(KafkaEndpoint endpoint)
    {
        Socket socket = new(endpoint.Requested.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // .NET sets SO_REUSEADDR, so a restart need not wait for old connections to leave TIME_WAIT.
            socket.Bind(endpoint.Requested);
            LocalConnections.StopPacing(socket, endpoint.Requested.Address);
            socket.Listen(Backlog);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw BindFailures.Explain("Kafka", endpoint.Setting, endpoint.Requested, e);
        }
    }

    private ClientSockets OpenClientSockets()
    {
        try
        {
            return ClientSockets.ForThisSystem(Platform);
        }
        catch (IOException e)
        {
            throw new StartupException(
                ExitCode.Failure, $"Kafka connections cannot be watched: {e.Message}. Raise the limit of open files (ulimit -n).", e);
        }
    }

    private async Task AcceptAsync(Socket listening, KafkaEndpoint endpoint)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                Socket socket = await listening.AcceptAsync(CancellationToken.None);
                Open(socket, endpoint);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                if (!_stopping.IsCancellationRequested)
                {
                    // The process has no file descriptors left, or the client has already disconnected.
                    _services.Log.AcceptFailed(e);
                    await Task.Delay(TimeSpan.FromMilliseconds(100), CancellationToken.None);
                }
            }
        }
    }

    private void Open(Socket socket, KafkaEndpoint endpoint)
    {
        IPEndPoint remote;
        IPEndPoint local;
        try
        {
            socket.NoDelay = true;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            (remote, local) = ((IPEndPoint)socket.RemoteEndPoint!, (IPEndPoint)socket.LocalEndPoint!);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return;
        }
        if (_table.TryOpen(remote.Address) is { } refusal)
        {
            socket.Dispose();
            _services.Metrics.Refused();
            LogRefusal(refusal);
            return;
        }
        _services.Metrics.Connected();
        SendBuffers.Limit(socket, _table.Count);
        _ = ServeAsync(socket, new KafkaClient(endpoint, remote, local, _access) { Stopping = _stopping.Token }, endpoint.Tls);
    }

    private async Task ServeAsync(Socket socket, KafkaClient client, ListenerTls? tls)
    {
        using KafkaClient served = client;
        try
        {
            // The accept loop never waits for the new client's first request.
            if (!await _access.Limits.AdmitConnectionAsync(client.Remote.Address))
            {
                socket.Dispose();
                _services.Metrics.Refused();
                LogRefusal($"{client.Remote.Address} opens them too fast (Limits:ConnectionsPerSecondMax, or its quota)");
            }
            else if (tls is not null)
            {
                await ServeTlsAsync(socket, client, tls);
            }
            else
            {
                await _clients!.ServeAsync(socket, transport => ServeAsync(new KafkaConnection(transport, client, _services)));
            }
        }
        catch (Exception e)
        {
            _services.Log.Failed(e, client.Remote);
            socket.Dispose();
        }
        finally
        {
            _table.Close(client.Remote.Address);
            _services.Metrics.Disconnected();
        }
    }

    private async Task ServeAsync(KafkaConnection connection)
    {
        _table.Add(connection);
        try
        {
            if (Volatile.Read(ref _dropsAll))
            {
                connection.Abort();
            }
            else if (_stopping.IsCancellationRequested)
            {
                connection.End();
            }
            await connection.RunAsync();
        }
        finally
        {
            _table.Remove(connection);
        }
    }

    private async Task ServeTlsAsync(Socket socket, KafkaClient client, ListenerTls tls)
    {
        await Task.Yield();
        using TlsTransport? transport = await ShakeHandsAsync(socket, client, tls);
        if (transport is not null)
        {
            client.Login.UseCertificate(transport.Certificate);
            await ServeAsync(new KafkaConnection(transport, client, _services));
        }
    }

    private async Task<TlsTransport?> ShakeHandsAsync(Socket socket, KafkaClient client, ListenerTls tls)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(_services.Options.TlsHandshakeTimeout);
        string refusal = ListenerTls.NoHandshake;
        try
        {
            return await TlsTransport.AcceptAsync(_clients!.OpenStream(socket), tls.ForServer(reason => refusal = reason), limit.Token);
        }
        catch (Exception e) when (e is AuthenticationException or IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            _services.Metrics.Rejected();
            _services.Log.HandshakeFailed(e, client.Remote);
            if (e is AuthenticationException)
            {
                tls.LogRefusal(client.Remote, refusal);
            }
            else if (limit.IsCancellationRequested && !_stopping.IsCancellationRequested)
            {
                _services.Faults.Report(client, "The client did not complete the TLS handshake in time (Kafka:TlsHandshakeTimeout).");
            }
            return null;
        }
    }

    /// <summary>Checks the timeouts of all connections with one timer.</summary>
    private async Task SweepAsync(CancellationToken ct)
    {
        TimeSpan interval = _services.Options.IdleTimeout < 4 * Sweep || _services.Options.TransferTimeout < 4 * Sweep ? Sweep / 20 : Sweep;
        using PeriodicTimer timer = new(interval, _services.Clock);
        while (await timer.WaitForNextTickAsync(ct))
        {
            long now = _services.Clock.GetTimestamp();
            foreach (KafkaConnection connection in _table.Connections)
            {
                CheckTimeouts(connection, now);
            }
            Dismissal?.Sweep(_table, now);
            Notices?.Sweep(_table, now);
        }
    }

    // A fault in one connection must not stop the timeout checks of the others.
    private void CheckTimeouts(KafkaConnection connection, long now)
    {
        try
        {
            if (connection.CheckTimeouts(now) is { } timeout)
            {
                if (timeout.IsIdle)
                {
                    _services.Log.Rejected(connection.Client.Remote, timeout.Reason);

                    // A request may begin at this very moment.
                    connection.End();
                }
                else
                {
                    _services.Metrics.Rejected();
                    _services.Faults.Report(connection.Client, timeout.Reason);
                    connection.Abort();
                }
            }
        }
        catch (Exception e)
        {
            _services.Log.Failed(e, connection.Client.Remote);
        }
    }

    private void LogRefusal(string reason)
    {
        if (_refusals.TryEnter())
        {
            _services.Log.Refused(reason);
        }
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>The directions of a connection.</summary>
[Flags]
internal enum LinkDirections
{
    ToServer = 1,
    ToClient = 2,
    Both = ToServer | ToClient,
}

/// <summary>The network between a client and a server. A test can cut it, in one direction or in both.</summary>
internal sealed class TcpLink : IDisposable
{
    private const int Backlog = 512;

    /// <summary>A limited link makes up for this much idle time, because timers are late on a busy machine.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(250);

    private readonly IPEndPoint _target;
    private readonly Lock _lock = new();
    private readonly HashSet<Socket> _open = [];
    private readonly List<Socket> _plugs = [];
    private Socket _listener;
    private TaskCompletionSource _healed = new();
    private LinkDirections _cut;
    private TimeSpan _busyUntil;

    /// <param name="listen">Where clients connect.</param>
    /// <param name="target">The server.</param>
    public TcpLink(IPEndPoint listen, IPEndPoint target)
    {
        _target = target;
        _listener = Listen(listen);
        Address = (IPEndPoint)_listener.LocalEndPoint!;
    }

    public IPEndPoint Address { get; }

    /// <summary>The bandwidth towards the server, for all connections together. 0 for no limit.</summary>
    public int BytesPerSecondMax { get; set; }

    /// <summary>
    /// Loses the bytes of a direction. Connections stay open, and new ones get no response, because a handshake needs both directions.
    /// </summary>
    public void Cut(LinkDirections directions = LinkDirections.Both)
    {
        lock (_lock)
        {
            _cut |= directions;
            if (_plugs.Count > 0)
            {
                return;
            }
            _healed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

            // Linux ignores new connections while the queue of a listener is full. The first of these leaves the queue.
            _listener.Listen(0);
            Socket[] plugs = [new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp), new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)];
            _plugs.AddRange(plugs);
            _ = PlugAsync(plugs);
        }
    }

    /// <summary>Ends all connections, as keep-alive probes do after a few seconds of a cut.</summary>
    public void Reset()
    {
        lock (_lock)
        {
            CloseAll(_open);
        }
    }

    /// <summary>Ends the cut. Connections from before it are reset, because bytes are missing.</summary>
    public void Heal()
    {
        lock (_lock)
        {
            if (_cut != 0)
            {
                _cut = 0;
                CloseAll(_open);
                CloseAll(_plugs);
                _listener.Listen(Backlog);
                _healed.TrySetResult();
            }
        }
    }

    /// <summary>Refuses new connections, as a machine does on which no server runs.</summary>
    public void Refuse()
    {
        lock (_lock)
        {
            _listener.Dispose();
        }
    }

    /// <summary>Ends <see cref="Refuse"/>.</summary>
    public void Accept()
    {
        lock (_lock)
        {
            _listener.Dispose();
            _listener = Listen(Address);
        }
    }

    public void Dispose()
    {
        Heal();
        Refuse();
        Reset();
    }

    private static void CloseAll(ICollection<Socket> sockets)
    {
        foreach (Socket socket in sockets)
        {
            socket.Close(0);
        }
        sockets.Clear();
    }

    private Socket Listen(IPEndPoint address)
    {
        Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(address);
        listener.Listen(Backlog);
        _ = AcceptAsync(listener);
        return listener;
    }

    private async Task PlugAsync(Socket[] plugs)
    {
        try
        {
            foreach (Socket plug in plugs)
            {
                await plug.ConnectAsync(Address);
                await RealTime.PassAsync(50); // until the first has left the queue
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Another client was faster, or the cut has ended.
        }
    }

    private async Task AcceptAsync(Socket listener)
    {
        try
        {
            while (true)
            {
                _ = RelayAsync(await listener.AcceptAsync());
                await Passes(LinkDirections.Both);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The link refuses connections.
        }
    }

    private async Task RelayAsync(Socket client)
    {
        using Socket server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        lock (_lock)
        {
            _open.Add(client);
            _open.Add(server);
        }
        try
        {
            client.NoDelay = true;
            await Passes(LinkDirections.Both);
            await server.ConnectAsync(_target);
            await Task.WhenAny(PassAsync(client, server, LinkDirections.ToServer), PassAsync(server, client, LinkDirections.ToClient));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
        finally
        {
            lock (_lock)
            {
                _open.Remove(client);
                _open.Remove(server);
            }
            client.Close(0);
            server.Close(0);
        }
    }

    private async Task PassAsync(Socket from, Socket to, LinkDirections direction)
    {
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer) is var read and > 0)
            {
                await Passes(direction);
                if (direction == LinkDirections.ToServer && BytesPerSecondMax is > 0 and int bandwidth)
                {
                    await RealTime.PassAsync(Occupy(TimeSpan.FromSeconds((double)read / bandwidth)));
                }
                for (int sent = 0; sent < read;)
                {
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent));
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
    }

    // Returns the time until the link has sent all earlier bytes and these.
    private TimeSpan Occupy(TimeSpan duration)
    {
        lock (_lock)
        {
            TimeSpan now = Stopwatch.GetElapsedTime(0);
            _busyUntil = (_busyUntil > now - Burst ? _busyUntil : now - Burst) + duration;
            return _busyUntil > now ? _busyUntil - now : TimeSpan.Zero;
        }
    }

    private Task Passes(LinkDirections directions)
    {
        lock (_lock)
        {
            return (_cut & directions) == 0 ? Task.CompletedTask : _healed.Task;
        }
    }
}

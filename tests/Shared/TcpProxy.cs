using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.SharedTesting;

#pragma warning disable CA1852 // Only some suites derive from the proxy.

/// <summary>The directions of a connection.</summary>
[Flags]
internal enum LinkDirections
{
    ToServer = 1,
    ToClient = 2,
    Both = ToServer | ToClient,
}

/// <summary>Sees the bytes of a connection before they pass, and may change them.</summary>
internal delegate void WireTap(LinkDirections direction, Span<byte> bytes);

/// <summary>The network between clients and a server. A test can watch it, slow it down, cut it, and lead it to another server.</summary>
internal class TcpProxy : IDisposable
{
    private const int Backlog = 512;

    /// <summary>A limited link makes up for this much idle time, because timers are late on a busy machine.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly HashSet<Socket> _open = [];
    private readonly List<Socket> _plugs = [];
    private Socket _listener;
    private TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LinkDirections _held;
    private TimeSpan _busyUntil;

    /// <param name="target">The server.</param>
    /// <param name="listen">Where clients connect. Null for a free loopback port.</param>
    public TcpProxy(EndPoint? target = null, IPEndPoint? listen = null)
    {
        Target = target;
        _listener = Listen(listen ?? new IPEndPoint(IPAddress.Loopback, 0));
        Address = (IPEndPoint)_listener.LocalEndPoint!;
    }

    /// <param name="port">The server's loopback port.</param>
    /// <param name="listen">Where clients connect. Null for a free loopback port.</param>
    public TcpProxy(int port, IPEndPoint? listen = null)
        : this(new IPEndPoint(IPAddress.Loopback, port), listen)
    {
    }

    public IPEndPoint Address { get; }

    public int Port => Address.Port;

    /// <summary>The server of new connections. Without one, the proxy closes them.</summary>
    public EndPoint? Target { get; set; }

    /// <summary>Returns the tap of each new connection.</summary>
    public Func<WireTap>? OpenTap { get; set; }

    /// <summary>Whether one side learns that the other has closed or reset the connection.</summary>
    public bool PassesEnds { get; init; } = true;

    /// <summary>The bandwidth towards the server, for all connections together. 0 for no limit.</summary>
    public int BytesPerSecondMax { get; set; }

    /// <summary>Holds back the bytes of a direction, like packet loss. Connections stay open, and new ones do not reach the server.</summary>
    public void Hold(LinkDirections directions = LinkDirections.Both)
    {
        lock (_lock)
        {
            _held |= directions;
        }
    }

    /// <summary>Like <see cref="Hold"/>, but new connections get no response, because a handshake needs both directions.</summary>
    public void Cut(LinkDirections directions = LinkDirections.Both)
    {
        lock (_lock)
        {
            _held |= directions;
            if (_plugs.Count == 0)
            {
                // Linux ignores new connections while the queue of a listener is full. The first of these leaves the queue.
                _listener.Listen(0);
                _plugs.AddRange(CreateSocket(), CreateSocket());
                _ = PlugAsync([.. _plugs]);
            }
        }
    }

    /// <summary>Ends <see cref="Hold"/> and <see cref="Cut"/>.</summary>
    /// <param name="resets">Whether the held bytes are lost with their connections. Otherwise they arrive late.</param>
    public virtual void Heal(bool resets = true)
    {
        lock (_lock)
        {
            if (resets && _held != 0)
            {
                CloseAll(_open);
            }
            if (_plugs.Count > 0)
            {
                CloseAll(_plugs);
                _listener.Listen(Backlog);
            }
            _held = 0;
            _released.SetResult();
            _released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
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

    /// <summary>Ends all connections, and leads new ones to another loopback port, as a virtual IP does.</summary>
    public void SwitchTo(int port)
    {
        Target = new IPEndPoint(IPAddress.Loopback, port);
        Reset();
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

    protected virtual EndPoint? ChooseTarget() => Target;

    /// <summary>Carries the bytes of one connection. Afterwards the proxy closes both sockets.</summary>
    protected virtual Task CarryAsync(Socket client, Socket server)
    {
        WireTap? tap = OpenTap?.Invoke();
        return Task.WhenAll(PassAsync(client, server, LinkDirections.ToServer, tap), PassAsync(server, client, LinkDirections.ToClient, tap));
    }

    private static Socket CreateSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private static bool IsEnd(Exception e) => e is SocketException or IOException or ObjectDisposedException;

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
        Socket listener = CreateSocket();
        listener.Bind(address);
        listener.Listen(Backlog);

        // The network must not wait for the test's synchronization context.
        _ = Task.Run(() => AcceptAsync(listener));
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
        catch (Exception e) when (IsEnd(e))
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
                _ = ConnectAsync(await listener.AcceptAsync());
                await Passes(LinkDirections.Both);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The proxy refuses connections.
        }
    }

    private async Task ConnectAsync(Socket accepted)
    {
        using Socket client = accepted;
        using Socket server = CreateSocket();
        lock (_lock)
        {
            _open.UnionWith([client, server]);
        }
        try
        {
            client.NoDelay = true;
            await Passes(LinkDirections.Both);
            if (ChooseTarget() is { } target)
            {
                await server.ConnectAsync(target);
                await CarryAsync(client, server);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The server is away, or one side has closed the connection.
        }
        lock (_lock)
        {
            _open.ExceptWith([client, server]);
        }
    }

    private async Task PassAsync(Socket from, Socket to, LinkDirections direction, WireTap? tap)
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
                tap?.Invoke(direction, buffer.AsSpan(0, read));
                for (int sent = 0; sent < read;)
                {
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent));
                }
            }
            if (PassesEnds)
            {
                to.Shutdown(SocketShutdown.Send);
            }
        }
        catch (Exception e) when (IsEnd(e) && PassesEnds)
        {
            // One side has reset the connection.
            from.Close(0);
            to.Close(0);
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
            return (_held & directions) == 0 ? Task.CompletedTask : _released.Task;
        }
    }
}

using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Listens at a port without TLS. It passes plain streams to their threads, and all other connections to a web server.</summary>
/// <param name="streams">Takes the streams. This class disposes it.</param>
/// <param name="onStranger">Called for a stream without the secret.</param>
internal sealed class PlainPort(PlainStreams streams, Action<IPAddress?> onStranger) : IConnectionListenerFactory, IConnectionListener
{
    private const int UnsortedMax = 256;
    private const int HelloMillisecondsMax = 5000;

    private readonly Channel<ConnectionContext> _web = Channel.CreateUnbounded<ConnectionContext>();
    private readonly SocketConnectionContextFactory _connections = new(new(), NullLogger.Instance);
    private readonly LinkedList<Socket> _unsorted = [];
    private Socket? _listener;
    private volatile bool _isClosed;

    public EndPoint EndPoint { get; private set; } = null!;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _listener = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        _listener.Listen();
        EndPoint = _listener.LocalEndPoint!;
        _ = Task.Run(() => AcceptAllAsync(_listener), CancellationToken.None);
        return new(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _web.Reader.WaitToReadAsync(cancellationToken) && _web.Reader.TryRead(out ConnectionContext? next) ? next : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _isClosed = true;
        _listener?.Dispose();
        streams.Dispose();
        _web.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        _connections.Dispose();
    }

    private async Task AcceptAllAsync(Socket listener)
    {
        while (!_isClosed)
        {
            try
            {
                _ = SortAsync(await listener.AcceptAsync());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The port has closed, a connection was reset in the backlog, or the process has no descriptor left.
                await Task.Delay(10);
            }
        }
    }

    private async Task SortAsync(Socket socket)
    {
        bool isTaken = false;
        try
        {
            socket.NoDelay = true;
            byte[] hello = new byte[PlainStreams.HelloBytes];
            isTaken = await PeekAsync(socket, hello)
                && await (hello.AsSpan().StartsWith(PlainStreams.Magic) ? TryStartStreamAsync(socket, hello) : TryPassToWebAsync(socket));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The other end is gone, or newer connections have taken this one's place.
        }
        if (!isTaken)
        {
            socket.Dispose();
        }
    }

    /// <summary>Waits for a whole hello, or for bytes that begin none. It polls, because a stream's socket must stay a blocking one.</summary>
    private async Task<bool> PeekAsync(Socket socket, byte[] hello)
    {
        LinkedListNode<Socket> place = TakePlace(socket);
        try
        {
            for (int waited = 0, pause = 1; waited < HelloMillisecondsMax && !_isClosed; waited += pause, pause = Math.Min(2 * pause, 100))
            {
                if (socket.Poll(0, SelectMode.SelectRead) && socket.Receive(hello, SocketFlags.Peek) is var count
                    && (count is 0 or PlainStreams.HelloBytes || hello[0] != PlainStreams.Magic[0]))
                {
                    return count > 0;
                }
                await Task.Delay(pause);
            }
            return false;
        }
        finally
        {
            lock (_unsorted)
            {
                place.List?.Remove(place);
            }
        }
    }

    // The oldest silent connection makes room, so that silent ones cannot keep the servers out.
    private LinkedListNode<Socket> TakePlace(Socket socket)
    {
        lock (_unsorted)
        {
            if (_unsorted.Count >= UnsortedMax)
            {
                _unsorted.First!.Value.Dispose();
                _unsorted.RemoveFirst();
            }
            return _unsorted.AddLast(socket);
        }
    }

    private async Task<bool> TryStartStreamAsync(Socket socket, byte[] hello)
    {
        if (socket.Receive(hello) == hello.Length && streams.HasSecret(hello))
        {
            return await streams.TryTakeAsync(socket, hello);
        }
        onStranger((socket.RemoteEndPoint as IPEndPoint)?.Address);
        return false;
    }

    private async Task<bool> TryPassToWebAsync(Socket socket)
    {
        ConnectionContext connection = _connections.Create(socket);
        connection.Features.Set<IMemoryPoolFeature>(LargeBlocks.Instance);
        if (_web.Writer.TryWrite(connection))
        {
            return true;
        }
        await connection.DisposeAsync();
        return false;
    }
}

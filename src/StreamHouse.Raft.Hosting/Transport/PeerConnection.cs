using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>A TCP connection to a peer, which notices the end of the peer's process.</summary>
/// <remarks>gRPC hides why a connection has failed, and reports it through several exceptions. An election must not wait for them.</remarks>
internal sealed class PeerConnection : NetworkStream
{
    /// <summary>A dying process can close its connections before its port.</summary>
    private const int Probes = 3;

    private readonly EndPoint _address;
    private readonly Action _onPortClosed;

    private PeerConnection(Socket socket, EndPoint address, Action onPortClosed)
        : base(socket, ownsSocket: true) => (_address, _onPortClosed) = (address, onPortClosed);

    /// <summary>Returns null if the attempt fails.</summary>
    /// <param name="onPortClosed">Called if the port refuses this connection, or a probe after this connection has ended.</param>
    public static async Task<PeerConnection?> OpenAsync(EndPoint address, Action onPortClosed, CancellationToken ct)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        TaskCompletionSource done = new();
        using SocketAsyncEventArgs attempt = new() { RemoteEndPoint = address };
        attempt.Completed += (_, _) => done.SetResult();
        if (socket.ConnectAsync(attempt))
        {
            using CancellationTokenRegistration cancellation = ct.Register(socket.Dispose);
            await done.Task;
        }
        if (attempt.SocketError == SocketError.Success && !ct.IsCancellationRequested)
        {
            return new(socket, address, onPortClosed);
        }
        socket.Dispose();
        if (attempt.SocketError == SocketError.ConnectionRefused)
        {
            onPortClosed();
        }
        return null;
    }

    /// <summary>Ends the connection so that its reader sees the end of the stream, and probes the port.</summary>
    public void Break()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = 0;
        try
        {
            count = await base.ReadAsync(buffer, cancellationToken);
            if (count > 0 || buffer.IsEmpty)
            {
                return count;
            }
        }
        catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // Treat a reset as the end of the stream.
        }
        using CancellationTokenSource patience = new(TimeSpan.FromSeconds(1));
        for (int probe = 0; probe < Probes && await OpenAsync(_address, _onPortClosed, patience.Token) is { } open; probe++)
        {
            await open.DisposeAsync();
            await Task.Delay(probe, CancellationToken.None);
        }
        return count;
    }
}

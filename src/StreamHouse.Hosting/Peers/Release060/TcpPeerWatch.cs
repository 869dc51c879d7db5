using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>
/// Keeps a plain TCP connection to the gRPC port of a process of 0.6.0. When a process ends, even by a crash, its kernel closes the connection and refuses
/// new ones. If a process is cut off, nothing refuses the connection, so the process counts as unreachable but not as dead. The connection to a frozen
/// process stays open; its session expires.
/// </summary>
internal sealed class TcpPeerWatch : IPeerWatch
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // A dead machine does not respond to keep-alive probes. The connection counts as lost after 4 s without a response.
    private const int ProbeSeconds = 1;
    private const int ProbesMax = 3;

    public async Task WatchAsync(ClusterNode peer, Action<bool> onReachable, CancellationToken ct)
    {
        if (!peer.Session.Endpoints.TryGetValue(BoundListener.Grpc, out string? address) || !Uri.TryCreate(address, UriKind.Absolute, out Uri? uri))
        {
            await Task.Delay(Timeout.Infinite, ct);
            return;
        }
        DnsEndPoint endpoint = new(uri.IdnHost, uri.Port);
        bool wasConnected = false;
        while (true)
        {
            using Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            SocketError error = await ConnectAsync(socket, endpoint, ct);
            if (error == SocketError.Success)
            {
                wasConnected = true;
                onReachable(true);
                long connectedAt = Stopwatch.GetTimestamp();
                await WaitForEndAsync(socket, ct);
                onReachable(false);
                if (Stopwatch.GetElapsedTime(connectedAt) > RetryDelay)
                {
                    // Reconnect at once: a refusal proves that the process is dead.
                    continue;
                }
                // A proxy in front of a dead process, or a full server, accepts each connection and closes it.
            }
            if (error == SocketError.ConnectionRefused && wasConnected)
            {
                return;
            }
            await Task.Delay(RetryDelay, ct);
        }
    }

    private static async Task<SocketError> ConnectAsync(Socket socket, DnsEndPoint endpoint, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            await socket.ConnectAsync(endpoint, limit.Token);

            // On the loopback interface, a socket can connect to itself if no process listens on the port.
            return Equals(socket.LocalEndPoint, socket.RemoteEndPoint) ? SocketError.ConnectionRefused : SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }

    private static async Task WaitForEndAsync(Socket socket, CancellationToken ct)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, ProbesMax);
            byte[] ignored = new byte[64];
            while (await socket.ReceiveAsync(ignored, ct) > 0)
            {
                // Ignore what the other side sends. Only the end of the connection counts.
            }
        }
        catch (SocketException)
        {
            // The connection has ended.
        }
    }
}

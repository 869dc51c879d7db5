using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Tests.Links;

/// <summary>The network of one connection. It records the bytes to the port, and can lose or damage them.</summary>
internal sealed class Wiretap : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _sockets = [];
    private readonly ConcurrentQueue<byte[]> _heard = [];

    public Wiretap(IPEndPoint port)
    {
        _listener.Start();
        _ = PassAsync(port);
    }

    public EndPoint Address => _listener.LocalEndpoint;

    public bool LosesRequests { get; set; }

    public bool LosesAnswers { get; set; }

    /// <summary>Flips a bit in the next bytes to the port.</summary>
    public bool Damages { get; set; }

    public byte[] Heard => [.. _heard.SelectMany(part => part)];

    public void Dispose()
    {
        _listener.Dispose();
        while (_sockets.TryDequeue(out Socket? socket))
        {
            socket.Dispose();
        }
    }

    // The end of one side does not reach the other, as in a real cut.
    private async Task PassAsync(IPEndPoint port)
    {
        Socket near = await _listener.AcceptSocketAsync();
        Socket far = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _sockets.Enqueue(near);
        _sockets.Enqueue(far);
        await far.ConnectAsync(port);
        await Task.WhenAll(CopyAsync(near, far, isRequest: true), CopyAsync(far, near, isRequest: false));
    }

    private async Task CopyAsync(Socket from, Socket to, bool isRequest)
    {
        byte[] buffer = new byte[64 << 10];
        while (await from.ReceiveAsync(buffer) is var count and > 0)
        {
            if (isRequest)
            {
                buffer[count - 1] ^= (byte)(Damages ? 1 : 0);
                _heard.Enqueue(buffer[..count]);
            }
            if (!(isRequest ? LosesRequests : LosesAnswers))
            {
                await to.SendAsync(buffer.AsMemory(0, count));
            }
        }
    }
}

using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Services.Listening;

/// <summary>A socket that listens, but does not accept yet. The system completes the handshakes of its clients, and queues them.</summary>
internal sealed class WaitingSocket : IDisposable
{
    private const int Backlog = 512;
    private const int StackBytes = 256 * 1024;

    // Closing a socket does not end a wait for it on every system.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    /// <exception cref="Starting.StartupException">The address cannot be bound.</exception>
    public WaitingSocket(WebEndpoint endpoint)
    {
        Socket = new Socket(endpoint.Address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint.Address.Address.Equals(IPAddress.IPv6Any))
            {
                Socket.DualMode = true;
            }
            Socket.Bind(endpoint.Address);
            Socket.Listen(Backlog);
            Address = (IPEndPoint)Socket.LocalEndPoint!;
        }
        catch (SocketException e)
        {
            Socket.Dispose();
            throw BindFailures.Explain(endpoint.Name, endpoint.Setting, endpoint.Address, e);
        }
    }

    public Socket Socket { get; }

    public IPEndPoint Address { get; }

    /// <summary>Waits on a thread of its own until a client has connected, without accepting it. False if the socket was closed first.</summary>
    public Task<bool> WaitForClientAsync()
    {
        TaskCompletionSource<bool> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() => result.SetResult(WaitForClient()), StackBytes) { IsBackground = true, Name = "first-client" }.UnsafeStart();
        return result.Task;
    }

    public void Dispose() => Socket.Dispose();

    private bool WaitForClient()
    {
        try
        {
            while (!Socket.Poll(WaitMax, SelectMode.SelectRead))
            {
            }
            return !Socket.SafeHandle.IsClosed;
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            return !Socket.SafeHandle.IsClosed && e is SocketException;
        }
    }
}

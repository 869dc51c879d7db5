using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Replies;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>Sends and receives the bytes of one connection. Allows one receive and one send at the same time.</summary>
internal abstract class Transport : IDisposable
{
    /// <summary>Whether <see cref="SendAsync"/> also sends <see cref="ReplyBuffer.Pinned"/>.</summary>
    public virtual bool SendsPinned => false;

    /// <summary>Shuts down a socket that the client may already have closed.</summary>
    public static void Shutdown(Socket socket, SocketShutdown how)
    {
        try
        {
            socket.Shutdown(how);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    /// <summary>Receives at least one byte into <paramref name="buffer"/>. With an empty buffer it waits until data is available.</summary>
    /// <param name="buffer">The destination.</param>
    /// <param name="isRest">Whether this is the rest of a request, which may be long.</param>
    /// <returns>
    /// Number of bytes received; 0 if the client will send no more, or for an empty buffer. Negative if no data was available after all: wait with an
    /// empty buffer again. Never negative for the rest of a request.
    /// </returns>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest);

    /// <summary>Sends all bytes of <paramref name="pieces"/> in order.</summary>
    public abstract ValueTask SendAsync(ReplyBuffer pieces);

    /// <summary>Hands the connection to a thread that prepares for the next request, and waits for it.</summary>
    /// <param name="prepare">Must not throw.</param>
    /// <returns>False if there is no such thread. The caller then prepares.</returns>
    public virtual bool TryExpectRequest(Action prepare) => false;

    /// <summary>Stops receiving. A pending receive returns 0.</summary>
    public abstract void StopReceiving();

    /// <summary>Receives raw bytes, also after <see cref="StopReceiving"/>. Returns 0 if the client will send no more.</summary>
    public abstract ValueTask<int> ReceiveLateAsync(Memory<byte> buffer);

    /// <summary>Tells the client that no more data follows.</summary>
    public abstract ValueTask FinishAsync();

    /// <summary>Closes the connection immediately. Pending calls fail.</summary>
    public abstract void Dispose();
}

using System.Net.Sockets;
using StreamHouse.Contracts;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>How this operating system serves the sockets of one listener. Dispose it after all connections are closed.</summary>
internal abstract class ClientSockets : IDisposable
{
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public static ClientSockets ForThisSystem(Platform platform) =>
        platform == Platform.Native && OperatingSystem.IsLinux() ? new LinuxSockets() : new PortableSockets();

    /// <summary>Calls <paramref name="serve"/> with an unencrypted transport, on another thread. Closes the socket afterwards.</summary>
    public abstract Task ServeAsync(Socket socket, Func<Transport, Task> serve);

    /// <summary>Returns a stream that owns the socket, for TLS.</summary>
    public abstract ClientStream OpenStream(Socket socket);

    public abstract void Dispose();
}

/// <summary>A client's socket as a stream.</summary>
internal abstract class ClientStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>Stops receiving. A pending read returns 0.</summary>
    public abstract void StopReceiving();

    /// <summary>See <see cref="Transport.ReceiveLateAsync"/>.</summary>
    public abstract ValueTask<int> ReceiveLateAsync(Memory<byte> buffer);

    /// <summary>Closes the socket. Pending calls fail.</summary>
    public virtual void Abort() => Socket.Dispose();
}

using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Polling;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>Linux. Unencrypted connections run on our event loops (ADR 5).</summary>
internal sealed class LinuxSockets : ClientSockets
{
    private readonly EventLoops _loops = new();

    public override async Task ServeAsync(Socket socket, Func<Transport, Task> serve)
    {
        EventLoop loop = _loops.Next();
        await loop.EnterAsync();
        using PlainTransport transport = new(new PolledSocket(socket, loop));
        await serve(transport);
    }

    public override ClientStream OpenStream(Socket socket) => new LinuxStream(socket);

    public override void Dispose() => _loops.Dispose();

    private sealed class LinuxStream(Socket socket) : ClientStream(socket)
    {
        public override void StopReceiving() => Transport.Shutdown(Socket, SocketShutdown.Receive);
    }
}

using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Polling;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>Linux. Connections run on our event loops (ADR 5).</summary>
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

    public override ClientStream OpenStream(Socket socket) => new PolledStream(new PolledSocket(socket, _loops.Next()));

    public override void Dispose() => _loops.Dispose();
}

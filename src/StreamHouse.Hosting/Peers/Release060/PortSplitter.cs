using System.Net.Security;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Splits the connections of 0.6.0 from the peer port. They are in clear text, or name <see cref="NodeProtocol"/> in their handshake.</summary>
/// <param name="Port">The peer port.</param>
/// <param name="Calls">Bounds the memory of all calls.</param>
/// <param name="Answer">Answers a call.</param>
internal sealed record PortSplitter(LinkPort Port, IncomingCalls Calls, CallHandler Answer)
{
    public static SslApplicationProtocol NodeProtocol { get; } = new("streamhouse-node");

    /// <param name="tryServe">Serves a connection until its task ends. Null refuses it.</param>
    /// <param name="usesTls">Whether the servers have certificates. Clear text is then never accepted.</param>
    public void PassTo(Func<Stream, LinkSocket, Task?> tryServe, bool usesTls)
    {
        if (usesTls)
        {
            Port.Protocols.Add(NodeProtocol, tls => tryServe(tls, tls.Socket) ?? Task.CompletedTask);
        }
        else
        {
            Port.TakeClearText = socket => tryServe(socket, socket);
        }
    }
}

using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Testing.Resources;

/// <summary>
/// Keeps the ports of a stopped server. Otherwise another test's server could get one, and this test's clients would talk to it. A socket that does
/// not listen refuses connections.
/// </summary>
internal sealed class ReservedPorts : IDisposable
{
    private readonly List<Socket> _sockets = [];

    /// <summary>Reads <c>address:port</c>, with or without a scheme.</summary>
    public static IPEndPoint EndPointOf(string address) => IPEndPoint.Parse(address.Split("://")[^1]);

    public void Reserve(params IEnumerable<string> addresses)
    {
        foreach (IPEndPoint address in addresses.Select(EndPointOf))
        {
            Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            try
            {
                socket.Bind(address);
            }
            catch (SocketException)
            {
                // Another process was faster. A restart reports that.
            }
        }
    }

    /// <summary>Frees the ports. They can be reserved again.</summary>
    public void Dispose()
    {
        _sockets.ForEach(static socket => socket.Dispose());
        _sockets.Clear();
    }
}

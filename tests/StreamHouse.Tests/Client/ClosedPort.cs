using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Tests.Client;

/// <summary>A loopback port that refuses connections. This process holds it without listening.</summary>
internal static class ClosedPort
{
    private static readonly Socket Held = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    static ClosedPort() => Held.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    public static EndPoint Endpoint => Held.LocalEndPoint!;

    public static string Address => $"http://{Endpoint}";
}

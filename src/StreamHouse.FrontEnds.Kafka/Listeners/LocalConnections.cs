using System.Net;
using System.Net.Sockets;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// Exempts connections within this machine from the system's congestion control. They share no link with others, and BBR would delay their long
/// responses by pacing. All other connections keep the operator's choice.
/// </summary>
internal static class LocalConnections
{
    private const int TcpCongestion = 13;

    /// <summary>Every Linux has Reno, and allows it without a privilege. It never paces.</summary>
    private static ReadOnlySpan<byte> Unpaced => "reno"u8;

    public static void StopPacing(Socket socket, IPAddress remote)
    {
        if (!OperatingSystem.IsLinux() || !IPAddress.IsLoopback(remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote))
        {
            return;
        }
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpCongestion, Unpaced);
        }
        catch (SocketException)
        {
            // A route or a sandbox can forbid the change. The connection then only stays slower.
        }
    }
}

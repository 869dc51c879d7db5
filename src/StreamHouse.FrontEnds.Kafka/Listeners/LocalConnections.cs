using System.Net;
using System.Net.Sockets;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// Exempts a listener on a loopback address from the system's congestion control. Its connections share no link with others, and BBR would delay
/// their long responses by pacing. All other listeners keep the operator's choice.
/// </summary>
internal static class LocalConnections
{
    private const int TcpCongestion = 13;

    /// <summary>Every Linux has Reno, and allows it without a privilege. It never paces.</summary>
    private static ReadOnlySpan<byte> Unpaced => "reno"u8;

    /// <summary>Call this before the socket listens. BBR turns pacing on in the handshake, and a later change of the algorithm leaves it on.</summary>
    public static void StopPacing(Socket socket, IPAddress bound)
    {
        if (!OperatingSystem.IsLinux() || !IPAddress.IsLoopback(bound))
        {
            return;
        }
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpCongestion, Unpaced);
        }
        catch (SocketException)
        {
            // A sandbox can forbid the change. The connections then only stay slower.
        }
    }
}

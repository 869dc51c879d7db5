using System.Net.Sockets;
using StreamHouse.Services.Budgets;

namespace StreamHouse.Services.Listening;

/// <summary>
/// Limits the bytes that Linux keeps for a client that does not read. It would keep 4 MiB for each, and a container counts them. Only bytes that
/// cannot be sent yet are limited, so a connection still has as many in flight as its path needs.
/// </summary>
internal static class SendBuffers
{
    /// <summary>The socket option <c>TCP_NOTSENT_LOWAT</c>.</summary>
    public const int UnsentOption = 25;

    private const int UnsentBytesMin = 16 << 10;
    private const int UnsentBytesMax = 4 << 20;

    /// <summary>Limits a new connection.</summary>
    /// <param name="socket">Its socket.</param>
    /// <param name="open">The open connections of its listener.</param>
    public static void Limit(Socket socket, int open)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UnsentOption, BitConverter.GetBytes(UnsentBytesOf(open, ProcessMemory.Bytes)));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The client has gone, or a sandbox lacks the option.
        }
    }

    /// <summary>
    /// The more connections are open, the less a new one gets. So few clients are never slowed, and the sum grows only with the logarithm of their
    /// number, until each gets the minimum.
    /// </summary>
    public static int UnsentBytesOf(int open, long processBytes)
    {
        long spare = Math.Max(0, processBytes - MemoryBudget.UsualBytes);
        long ofFirst = MemoryBudget.LimitOf(MemoryBudget.SendBuffers, processBytes) + (spare / 64);
        return (int)Math.Clamp(ofFirst / Math.Max(1, open), UnsentBytesMin, UnsentBytesMax);
    }
}

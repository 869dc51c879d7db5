using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Hands out ports below the range of client connections and of the other suites, so that a restarted node finds its port free.</summary>
internal static class FreePorts
{
    private static int _next = Random.Shared.Next(9000);

    public static IPEndPoint[] TakeConsecutive(int count)
    {
        IPEndPoint[] taken = [.. Enumerable.Range(0, count).Select(_ => Take())];
        return taken[^1].Port - taken[0].Port == count - 1 ? taken : TakeConsecutive(count);
    }

    public static IPEndPoint Take()
    {
        while (true)
        {
            IPEndPoint address = new(IPAddress.Loopback, 10000 + (Interlocked.Increment(ref _next) % 9000));
            using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(address);
                return address;
            }
            catch (SocketException)
            {
                // Another program has this port.
            }
        }
    }
}

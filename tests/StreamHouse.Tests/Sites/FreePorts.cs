using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Tests.Sites;

/// <summary>Finds ports for servers that keep theirs when they start again.</summary>
internal static class FreePorts
{
    private static int _last = Random.Shared.Next(8000);

    /// <summary>Returns a free port below the system's ephemeral range, so that no client takes it between two starts.</summary>
    public static int Next()
    {
        while (true)
        {
            // In sequence, because the server that got an earlier port may not have opened it yet.
            int port = 11_000 + (Interlocked.Increment(ref _last) % 8000);
            using Socket probe = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException)
            {
                // The port is in use. Try another.
            }
        }
    }
}

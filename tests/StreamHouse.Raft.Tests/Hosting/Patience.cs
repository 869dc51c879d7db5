using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Waits for conditions, long enough for a loaded machine.</summary>
internal static class Patience
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    public static Task UntilAsync(Func<bool> condition, string what) => UntilAsync(() => Task.FromResult(condition()), what);

    public static async Task UntilAsync(Func<Task<bool>> condition, string what)
    {
        for (long end = Environment.TickCount64 + (long)Limit.TotalMilliseconds; !await condition().WaitAsync(Limit); await Task.Delay(10))
        {
            Environment.TickCount64.ShouldBeLessThan(end, $"Waited in vain until {what}.");
        }
    }
}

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

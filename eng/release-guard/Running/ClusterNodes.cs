using System.Net;
using System.Net.Sockets;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>The nodes of a Raft cluster on this machine. All are voters.</summary>
/// <param name="host">A loopback address.</param>
/// <param name="count">The number of nodes.</param>
internal sealed class ClusterNodes(IPAddress host, int count)
{
    private static int _lastPort = Environment.ProcessId * 10;

    private readonly int[] _ports = [.. Enumerable.Range(0, count).Select(_ => FindFreePort(host))];

    /// <summary>Starts the nodes in the subfolders <c>node-1</c> and so on.</summary>
    public async Task<RunningServer> StartAsync(Programs programs, Features features, string folder, IEnumerable<string> settings)
    {
        string secret = Path.Combine(folder, "secret");
        await File.WriteAllTextAsync(secret, $"{RunningServer.Password}-{RunningServer.Password}");
        string[] shared =
        [
            "Mode=Cluster", $"Bind={host}", $"AdvertisedHost={host}", $"Peers:SecretPath={secret}", $"Cluster:Voters={count}",
            $"Cluster:Seeds={string.Join(',', _ports.Select(port => $"{host}:{port}"))}", "StartTimeout=3m",

            // A busy machine must not cause an election, because a new leader uploads the tail.
            "Cluster:Tick=100ms", "Cluster:ReplicaTick=50ms", "Cluster:ReplicaPause=10s", .. settings,
        ];
        return await RunningServer.JoinAsync([.. _ports.Select((port, index) => StartNodeAsync($"node-{index + 1}", port))]);

        Task<RunningServer> StartNodeAsync(string name, int port) =>
            RunningServer.StartAsync(programs, features, Path.Combine(folder, name), [.. shared, $"Cluster:AgentId={name}", $"Peers:Port={port}"]);
    }

    // The range lies below those of the system's clients and of the other tests.
    private static int FindFreePort(IPAddress host)
    {
        while (true)
        {
            int port = 10_300 + (Interlocked.Increment(ref _lastPort) % 700);
            using Socket probe = new(host.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                probe.Bind(new IPEndPoint(host, port));
                return port;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Try the next port.
            }
        }
    }
}

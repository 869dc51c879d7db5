using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers.Release060;

namespace StreamHouse.Tests.Server;

public sealed class TcpPeerWatchTests
{
    [Fact]
    public async Task A_proxy_that_closes_every_connection_is_not_asked_without_a_pause()
    {
        using TcpListener proxy = new(IPAddress.Loopback, 0);
        proxy.Start();
        using CancellationTokenSource stop = new();
        int connections = 0;
        Task accepting = Task.Run(async () =>
        {
            while (true)
            {
                using Socket connection = await proxy.AcceptSocketAsync(stop.Token);
                if (++connections == 3)
                {
                    await stop.CancelAsync();
                }
            }
        });
        Dictionary<string, string> endpoints = new() { ["grpc"] = $"http://{proxy.LocalEndpoint}" };
        ClusterNode peer = new(new Session(Guid.NewGuid(), "b", endpoints), 1, IsDraining: false, HasExpired: false, SessionReport.None);
        long began = Stopwatch.GetTimestamp();

        await Should.ThrowAsync<OperationCanceledException>(() => new TcpPeerWatch().WatchAsync(peer, static _ => { }, stop.Token));

        await Should.ThrowAsync<OperationCanceledException>(() => accepting);
        Stopwatch.GetElapsedTime(began).ShouldBeGreaterThan(TimeSpan.FromMilliseconds(900), "three connections have two pauses between them");
    }
}

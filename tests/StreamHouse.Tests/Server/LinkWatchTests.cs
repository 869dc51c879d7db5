using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Tests.Server;

public sealed class LinkWatchTests
{
    private static readonly LinkTrust Trust = new(LinkTrust.Everybody.Keys) { PingInterval = Eventually.Limit };

    [Fact]
    public async Task A_broken_link_makes_a_process_unreachable_and_only_its_closed_port_proves_it_dead()
    {
        using Socket reserved = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        ConcurrentQueue<bool> reports = [];
        Link? served = null;
        using LinkPort port = new(Trust);
        port.Services[LinkService.Watch] = (link, greeting) => LinkWatch.ServeAsync(served = link, greeting);
        Dictionary<string, string> endpoints = new() { ["peers"] = $"https://{reserved.LocalEndPoint}" };
        ClusterNode peer = new(new Session(Guid.NewGuid(), "b", endpoints), 1, IsDraining: false, HasExpired: false, SessionReport.None);

        Task dead = new LinkWatch(Trust).WatchAsync(peer, reports.Enqueue, Ct);
        port.Start((IPEndPoint)reserved.LocalEndPoint!);
        await Eventually.TrueAsync(() => reports.Count == 1);
        served!.Break();
        await Eventually.TrueAsync(() => reports.Count == 3);
        dead.IsCompleted.ShouldBeFalse();
        port.Dispose();

        await dead.WaitAsync(Eventually.Limit, Ct);
        reports.ShouldBe([true, false, true, false]);
    }
}

using System.Diagnostics;
using System.Net;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Hosting.Peers;

/// <summary>
/// Keeps a link to each other process. When a process ends, even by a crash, its kernel closes the link and refuses new ones. If a process is cut
/// off or frozen, nothing refuses the link, so the process counts as unreachable but not as dead.
/// </summary>
internal sealed class LinkWatch(LinkTrust trust) : IPeerWatch
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>See <see cref="LinkHandler"/>.</summary>
    public static async Task ServeAsync(Link link, byte[] greeting)
    {
        await link.AnswerAsync(LinkFault.None);
        await link.ReadAnswerAsync();
    }

    public Task WatchAsync(ClusterNode peer, Action<bool> onReachable, CancellationToken ct) => OlderServers.FindLinks(peer) is { } address
        ? Task.Run(() => WatchAsync(PeerAddresses.EndPointOf(address), onReachable, ct), ct)
        : new TcpPeerWatch().WatchAsync(peer, onReachable, ct);

    private async Task WatchAsync(DnsEndPoint address, Action<bool> onReachable, CancellationToken ct)
    {
        for (bool wasConnected = false; ;)
        {
            long began = Stopwatch.GetTimestamp();
            (Link? link, LinkFailure? failure) = await trust.OpenAsync(new(address, LinkService.Watch, [], ConnectTimeout), ct);
            if (link is not null)
            {
                wasConnected = true;
                onReachable(true);
                await AwaitEndAsync(link, ct);
                ct.ThrowIfCancellationRequested();
                onReachable(false);
            }
            if (wasConnected && (failure?.Fault == LinkFault.PortClosed || (link is not null && await LinkDialer.IsPortClosedAsync(address, ct))))
            {
                return;
            }

            // A proxy in front of a dead process, or a full server, ends each attempt at once.
            await Task.Delay(Stopwatch.GetElapsedTime(began) < RetryDelay ? RetryDelay : TimeSpan.Zero, ct);
        }
    }

    private static async Task AwaitEndAsync(Link link, CancellationToken ct)
    {
        using (link)
        using (ct.Register(link.Break))
        {
            await link.ReadAnswerAsync();
        }
    }
}

using System.Net;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Runs a stream to a peer that speaks no links, until it ends. Returns the peer's refusal, or null.</summary>
/// <param name="open">Gets the stream's queue when the peer has accepted it.</param>
internal delegate Task<Refusal?> OtherStream(EndPoint address, Lane lane, Greeting greeting, Action<LinkQueue> open, CancellationToken ct);

/// <summary>How a host reaches its peers.</summary>
/// <param name="Trust">Proves the nodes to each other.</param>
/// <param name="Service">Hosts that share a port have different ones.</param>
internal sealed record PeerAccess(LinkTrust Trust, LinkService Service = LinkService.Raft)
{
    /// <summary>See <see cref="LinkQueue.BytesMax"/>.</summary>
    public long QueueBytesMax { get; init; } = LinkQueue.BytesMax;

    /// <summary>Null if all peers speak links.</summary>
    public OtherStream? Other { get; init; }
}

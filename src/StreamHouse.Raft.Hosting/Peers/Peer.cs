using System.Net;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Liveness;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>Another node: the two streams to it, and its liveness.</summary>
internal sealed class Peer(EndPoint address, Greeting greeting, ITransportEvents events, PeerLiveness liveness) : IAsyncDisposable
{
    public NodeId Id => greeting.To;

    public PeerLink Control { get; } = new(address, Lane.Control, greeting, events);

    public PeerLink Bulk { get; } = new(address, Lane.Bulk, greeting, events);

    public PeerLiveness Liveness => liveness;

    public string? Refusal { get; set; }

    public async ValueTask DisposeAsync()
    {
        await Control.DisposeAsync();
        await Bulk.DisposeAsync();
    }
}

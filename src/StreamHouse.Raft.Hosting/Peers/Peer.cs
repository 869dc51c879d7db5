using System.Net;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Liveness;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>Another node: the two streams to it, and its liveness.</summary>
internal sealed class Peer(EndPoint address, Greeting greeting, IHostPorts ports, ITransportEvents events, PeerLiveness liveness) : IAsyncDisposable
{
    public NodeId Id => greeting.To;

    public IPeerLink Control { get; } = ports.CreateLink(address, Lane.Control, greeting, events);

    public IPeerLink Bulk { get; } = ports.CreateLink(address, Lane.Bulk, greeting, events);

    public PeerLiveness Liveness { get; } = liveness.TimedBy(ports.Clock);

    public EndPoint Address => address;

    /// <summary>Null if the peer gets all heartbeats of this node.</summary>
    public HeartbeatPlan? Plan { get; init; }

    /// <summary>The interval that the last regular heartbeat to the peer has announced.</summary>
    public int HeartbeatMilliseconds { get; set; }

    /// <summary>What its last heartbeat has said.</summary>
    public bool CanServe { get; set; }

    public string? Refusal { get; set; }

    public async ValueTask DisposeAsync()
    {
        await Control.DisposeAsync();
        await Bulk.DisposeAsync();
    }
}

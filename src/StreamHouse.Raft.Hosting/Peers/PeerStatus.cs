namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>What a node knows of a peer.</summary>
/// <param name="Node">The peer.</param>
/// <param name="IsConnected">Whether the peer has accepted this node's control stream.</param>
/// <param name="IsAlive">Whether its heartbeats arrive, and say that it takes part.</param>
/// <param name="Refusal">The reason why the peer refuses this node's streams, if it does.</param>
public sealed record PeerStatus(NodeId Node, bool IsConnected, bool IsAlive, string? Refusal);

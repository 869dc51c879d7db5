namespace StreamHouse.Raft.Hosting.Identity;

/// <summary>What a node says about itself when it opens a stream.</summary>
/// <param name="To">The node that the sender expects at this address.</param>
/// <param name="Disk">The random id that the sender's log got when it was empty. A managed host sends its <see cref="StartChain"/>.</param>
internal sealed record Greeting(string Cluster, NodeId From, NodeId To, Guid Disk);

/// <summary>The reason why a node does not accept a greeting.</summary>
/// <param name="IsWiped">Whether the receiver knows the sender's id with another disk, or with a start that its log lacks.</param>
internal sealed record Refusal(string Reason, bool IsWiped = false);

namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>The way from the network to the groups. No call blocks. What is meant for an unknown group is dropped.</summary>
internal interface IGroupInbox
{
    /// <param name="bytes">The size of the message in its frame.</param>
    void OnMessage(long group, in Message message, int bytes);

    void OnNudge(long group, NodeId from);

    /// <summary>The peer has become reachable or unreachable, or messages to it may have been lost.</summary>
    void OnPeerChanged(NodeId peer);

    /// <summary>This node has been admitted.</summary>
    void OnAdmitted();
}

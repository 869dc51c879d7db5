namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>Passes network events to the groups. No call blocks. Messages and nudges for unknown groups are dropped.</summary>
internal interface IGroupInbox
{
    /// <param name="bytes">The size of the message in its frame.</param>
    void OnMessage(long group, in Message message, int bytes);

    void OnNudge(long group, NodeId from);

    /// <summary>Lets the groups work on the messages and nudges so far. The caller must hold no lock, because it may do that work itself.</summary>
    void OnFrameEnd();

    /// <summary>The peer has become reachable or unreachable, or messages to it may have been lost.</summary>
    void OnPeerChanged(NodeId peer);

    /// <summary>This node has been admitted.</summary>
    void OnAdmitted();
}

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>A state machine that keeps its state in a file of its own. Its snapshots only point to that state.</summary>
internal interface IStoredStateMachine : IStateMachine
{
    /// <summary>False postpones the next snapshot.</summary>
    bool MayCompact { get; }

    /// <summary>
    /// Returns whether the file durably has the state of a leader's snapshot. If not, it begins to fetch that state, and the core does not see the
    /// snapshot. It calls <paramref name="fetched"/> on any thread when it has the state.
    /// </summary>
    bool TryReach(ReadOnlyMemory<byte> snapshot, NodeId leader, Action fetched);

    /// <summary>The role, the term or the leader has changed. The entries that were committed before are applied.</summary>
    void OnLeadershipChanged(NodeId? leader, long term);
}

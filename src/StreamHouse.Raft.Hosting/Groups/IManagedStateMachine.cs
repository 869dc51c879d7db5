namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>The state machine of a managed host. It chooses the index of each snapshot, and learns the outcomes of its proposals itself.</summary>
/// <remarks><see cref="IStateMachine.TakeSnapshot"/> returns the state at that index. The state before the first entry has no bytes.</remarks>
internal interface IManagedStateMachine : IStateMachine
{
    /// <summary>Asked after entries were applied. Returns true once for each snapshot.</summary>
    bool IsSnapshotDue(out long index);

    /// <summary>The role, the term or the leader has changed. The entries that were committed before are applied.</summary>
    void OnLeadershipChanged(bool leads, long term);

    /// <summary>A command of <see cref="ManagedGroup.Propose"/> did not enter the log.</summary>
    void OnRefused(ReadOnlyMemory<byte> command);
}

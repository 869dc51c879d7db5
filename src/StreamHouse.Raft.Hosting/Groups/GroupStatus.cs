namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>One node's view of a group.</summary>
/// <param name="Role">The node's part in the term.</param>
/// <param name="Term">The newest term that the node has seen.</param>
/// <param name="AppliedIndex">The last entry in the state machine. A learner has caught up when this is near the leader's.</param>
/// <param name="Voters">The voters. During a joint change, those that remain after it.</param>
/// <param name="Learners">The nodes that receive the log and do not vote.</param>
public sealed record GroupStatus(Role Role, long Term, long AppliedIndex, IReadOnlyList<NodeId> Voters, IReadOnlyList<NodeId> Learners)
{
    internal long LastIndex { get; init; }

    /// <summary>The term of the last entry.</summary>
    internal long LastTerm { get; init; }

    internal long CommitIndex { get; init; }

    /// <summary>The last entry on this node's disk.</summary>
    internal long SyncedIndex { get; init; }

    /// <summary>On a leader, the last entry that each other member has synced.</summary>
    internal IReadOnlyDictionary<NodeId, long> Matches { get; init; } = System.Collections.Immutable.ImmutableDictionary<NodeId, long>.Empty;

    /// <summary>Whether a change of several voters is under way.</summary>
    internal bool IsJoint { get; init; }
}

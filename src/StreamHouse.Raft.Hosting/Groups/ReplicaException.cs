namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Why a request has failed. Only after <see cref="OutcomeUnknown"/> can it still take effect.</summary>
public enum ReplicaError
{
    /// <summary>This node does not lead. For a read: no leader confirms it. Ask <see cref="ReplicaException.Leader"/>, or retry.</summary>
    NotLeader,

    /// <summary>The node or the group cannot take the request now. Retry.</summary>
    Busy,

    /// <summary>The request can never succeed as it is.</summary>
    Invalid,

    /// <summary>The node lost its leadership or stopped while the request was under way.</summary>
    OutcomeUnknown,

    /// <summary>The host has stopped.</summary>
    Stopped,
}

/// <summary>A request to a group has failed, or the host has.</summary>
/// <param name="error">Decides whether the caller may retry.</param>
/// <param name="message">What happened, and what to do.</param>
/// <param name="leader">The leader that this node knows.</param>
/// <param name="cause">The failure that has stopped the host.</param>
public sealed class ReplicaException(ReplicaError error, string message, NodeId? leader = null, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Decides whether the caller may retry.</summary>
    public ReplicaError Error => error;

    /// <summary>The leader that this node knows.</summary>
    public NodeId? Leader => leader;
}

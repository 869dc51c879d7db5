namespace StreamHouse.Raft;

/// <summary>The part that a replica plays in its term.</summary>
public enum Role
{
    /// <summary>Follows a leader, or waits for one. Learners are followers too.</summary>
    Follower,

    /// <summary>Asks whether it could win an election, without raising its term.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Takes proposals and replicates them.</summary>
    Leader,
}

/// <summary>The outcome of a message.</summary>
/// <remarks>A refused message changes no entry and gets no vote. It can still raise the term, and a vote request also the commit index.</remarks>
public enum StepResult
{
    /// <summary>The message was handled, or was out of date.</summary>
    Accepted,

    /// <summary>The sender belongs to another cluster. Check the addresses of the peers.</summary>
    WrongCluster,

    /// <summary>The message is for another replica, such as the one that this node had before its disk was wiped.</summary>
    WrongReceiver,

    /// <summary>The sender is not a member, and may have been removed. Leaders, and candidates with a newer log, are exempt.</summary>
    UnknownSender,

    /// <summary>The fields contradict each other, or a checksum is wrong.</summary>
    Malformed,

    /// <summary>An entry exceeds <see cref="RaftOptions.EntryBytesMax"/>. Give all replicas the same limit.</summary>
    EntryTooLarge,

    /// <summary>
    /// The entries or the snapshot contradict a committed entry or one of the same term, or the term has another leader. Replicas have come back
    /// from copies, or two groups share one name.
    /// </summary>
    Conflict,

    /// <summary>
    /// This replica has lost entries that it had acknowledged. It refuses all further messages. Do not restart it, because it would then
    /// vote again. Replace it by a replica with a new id.
    /// </summary>
    LogLost,
}

/// <summary>Whether a leader has taken a request.</summary>
public enum ProposalStatus
{
    /// <summary>The leader has taken it.</summary>
    Accepted,

    /// <summary>This replica does not lead. Ask <see cref="RaftNode.Leader"/>.</summary>
    NotLeader,

    /// <summary>The leader is handing over to another replica. Retry shortly.</summary>
    Transferring,

    /// <summary>The data exceeds <see cref="RaftOptions.EntryBytesMax"/>.</summary>
    TooLarge,

    /// <summary>Too many bytes are unapplied, or a membership change came before the new leader applied its first entry. Retry shortly.</summary>
    Busy,

    /// <summary>Another membership change is not complete. Retry after it.</summary>
    ChangePending,

    /// <summary>The membership has no voter, is joint, or needs more than <see cref="Membership.MembersMax"/> replicas while joint.</summary>
    InvalidMembership,

    /// <summary>The target of a transfer is not another voter.</summary>
    InvalidTarget,
}

/// <summary>The answer to a proposal.</summary>
/// <remarks>An accepted proposal can still be lost. It has succeeded when the committed entry at its index has its term.</remarks>
/// <param name="Status">Whether the leader has appended it.</param>
/// <param name="Index">The index of its entry.</param>
/// <param name="Term">The term of its entry.</param>
public readonly record struct Proposal(ProposalStatus Status, long Index = 0, long Term = 0)
{
    /// <summary>Whether the leader has appended it.</summary>
    public bool IsAccepted => Status == ProposalStatus.Accepted;
}

/// <summary>How a leader makes sure that it still leads before a read.</summary>
public enum ReadMode
{
    /// <summary>It asks a quorum. This is safe with any clocks.</summary>
    Quorum,

    /// <summary>It answers at once while its lease lasts, and asks a quorum otherwise. See <see cref="RaftOptions.LeaseTicks"/>.</summary>
    Lease,
}

/// <summary>Releases all reads up to a sequence number.</summary>
/// <param name="Sequence">The newest released result of <see cref="RaftNode.ReadIndex"/>.</param>
/// <param name="Index">The reads are linearizable once the state machine has applied this index.</param>
public readonly record struct ReadState(long Sequence, long Index);

/// <summary>How a leader sends to a follower.</summary>
public enum ReplicationMode
{
    /// <summary>One append at a time, until the leader knows where the logs match.</summary>
    Probe,

    /// <summary>Many appends in flight.</summary>
    Replicate,

    /// <summary>No appends, because a snapshot is in flight.</summary>
    Snapshot,
}

/// <summary>What a leader knows of a member.</summary>
/// <param name="Match">The member has synced the leader's log up to this index.</param>
/// <param name="Next">The next entry to send.</param>
/// <param name="Mode">How the leader sends.</param>
public readonly record struct ReplicaProgress(long Match, long Next, ReplicationMode Mode);

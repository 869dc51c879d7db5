namespace StreamHouse.Raft;

/// <summary>What a message asks or answers. The numbers are part of the wire format.</summary>
public enum MessageKind : byte
{
    /// <summary>Would the receiver vote for the sender in <see cref="Message.Term"/>? The other fields are those of a vote request.</summary>
    PreVoteRequest = 1,

    /// <summary>Grants a pre-vote. The term is that of the request.</summary>
    PreVoteGranted = 2,

    /// <summary>Asks for a vote. Index and LogTerm name the sender's last entry. Commit and Hint are index and term of a committed entry.</summary>
    VoteRequest = 3,

    /// <summary>A vote request that the leader has asked for. Replicas answer it even while they hear from that leader.</summary>
    TransferVoteRequest = 4,

    /// <summary>The vote, which is on the sender's disk. Commit and Hint are index and term of a committed entry.</summary>
    VoteGranted = 5,

    /// <summary>Refuses a vote or a pre-vote. Commit and Hint are index and term of a committed entry.</summary>
    VoteRefused = 6,

    /// <summary>Entries that follow the entry with Index and LogTerm. Without entries, it only checks that the receiver has that entry.</summary>
    /// <remarks>Hint is 2^32 plus the checksum of that entry, or 0 if the leader has compacted it.</remarks>
    Append = 7,

    /// <summary>The sender's log equals the leader's up to Index, and is synced that far.</summary>
    AppendAccepted = 8,

    /// <summary>The sender lacks the entry at Index. Hint and LogTerm name its last entry that can still match.</summary>
    AppendRejected = 9,

    /// <summary>The leader is alive. Index is what the receiver has acknowledged, Sequence the round of reads, Hint the leader's tick.</summary>
    Heartbeat = 10,

    /// <summary>Returns Sequence and Hint of a heartbeat.</summary>
    HeartbeatResponse = 11,

    /// <summary>Carries a snapshot. The host reports the outcome with <see cref="RaftNode.ReportSnapshot"/>.</summary>
    Snapshot = 12,

    /// <summary>The leader asks the receiver to start an election at once. Index is what the receiver has acknowledged.</summary>
    TakeOver = 13,

    /// <summary>A follower asks for a read index. Sequence is its newest read, and Hint a random id of its present run.</summary>
    ReadRequest = 14,

    /// <summary>Returns Sequence and Hint of a read request, with the read index in Index.</summary>
    ReadResponse = 15,

    /// <summary>The leader stops its heartbeats. Index is its last entry.</summary>
    Quiesce = 16,

    /// <summary>Tells a leader that its term is over.</summary>
    NewerTerm = 17,

    /// <summary>A learner has not heard from a leader. This wakes a quiesced one, as a voter's pre-vote request does.</summary>
    LeaderWanted = 18,
}

/// <summary>A message between two replicas of a group. A host carries all fields unchanged, and needs to understand none but the addresses.</summary>
/// <remarks>The network may lose, delay, repeat and reorder messages. <see cref="MessageKind"/> tells what the numbers mean for each kind.</remarks>
public readonly record struct Message
{
    /// <summary>What the message asks or answers.</summary>
    public MessageKind Kind { get; init; }

    /// <summary>The sender's <see cref="RaftOptions.ClusterId"/>.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>The sender.</summary>
    public ReplicaId From { get; init; }

    /// <summary>The receiver. The host must not replace it with the id of the replica that now lives on that node.</summary>
    public ReplicaId To { get; init; }

    /// <summary>The sender's term.</summary>
    public long Term { get; init; }

    /// <summary>An index in the log.</summary>
    public long Index { get; init; }

    /// <summary>The term of an entry.</summary>
    public long LogTerm { get; init; }

    /// <summary>An index that is committed.</summary>
    public long Commit { get; init; }

    /// <summary>A number whose meaning depends on the kind. It is never negative.</summary>
    public long Hint { get; init; }

    /// <summary>The number of a read, or of a round of reads.</summary>
    public long Sequence { get; init; }

    /// <summary>The entries of an append. They never change after sending, so any thread may read them at any time.</summary>
    public ReadOnlyMemory<Entry> Entries { get; init; }

    /// <summary>The snapshot of <see cref="MessageKind.Snapshot"/>.</summary>
    public Snapshot? Snapshot { get; init; }
}

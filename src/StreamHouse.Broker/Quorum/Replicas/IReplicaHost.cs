using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>The port to Raft: it runs this server's replicas of quorum partitions over one log. Thread-safe.</summary>
public interface IReplicaHost
{
    /// <summary>Raised on any thread when <see cref="StateOf"/> has changed. Handlers must be short.</summary>
    event Action? PeersChanged;

    /// <summary>The largest entry.</summary>
    int EntryBytesMax { get; }

    /// <summary>False while the disk has no space to spare for further batches. Reads memory only.</summary>
    bool HasSpace { get; }

    /// <summary>How long the present write to the log has taken so far. Zero between writes.</summary>
    TimeSpan WriteDuration => TimeSpan.Zero;

    /// <summary>Whether this server could lead partitions now. Its heartbeats tell the peers. False at first.</summary>
    bool CanServe { get; set; }

    /// <summary>Completes with the cause when the log or a state machine has failed.</summary>
    Task<Exception> Failed { get; }

    /// <summary>Recovers the log, and accepts the streams of peers. No replica runs yet.</summary>
    Task<ReplicaLog> OpenAsync(Guid clusterId, CancellationToken ct);

    /// <summary>Stops all replicas and closes the log, if it is open. The peers elect new leaders at once.</summary>
    Task CloseAsync();

    /// <summary>Sets the names and addresses of all other holders. The host connects only to those that share a group with it.</summary>
    void SetAddresses(IReadOnlyDictionary<int, (string Name, string Address)> holders);

    /// <summary>What the heartbeats of another holder say.</summary>
    PeerState StateOf(int holder);

    /// <summary>Whether another holder's heartbeats are on time, and this process has not stalled lately. Reads memory only.</summary>
    bool HasJustHeard(int holder) => StateOf(holder) != PeerState.Down;

    /// <summary>Returns the memory for one entry, which the caller must propose.</summary>
    Memory<byte> RentEntry(int bytes) => new byte[bytes];

    /// <summary>Runs a stored replica, or creates one. A new one replaces its group's tombstone.</summary>
    /// <param name="founders">The first voters, of which the first should lead. Empty for a replica that joins. A stored one ignores it.</param>
    IReplica Run(ReplicaLabel label, IReadOnlyList<ReplicaKey> founders, IReplicaMachine machine);

    /// <summary>Deletes a group's replica or tombstone, running or not. A later <see cref="Run"/> takes effect after it.</summary>
    void Remove(long group, bool leavesTombstone);
}

/// <summary>A running replica. Thread-safe. Its tasks never fail, and they end when it stops.</summary>
public interface IReplica
{
    /// <summary>Appends an entry, in the order of the calls. It never calls the state machine on the caller's thread.</summary>
    /// <remarks>The engine bounds the memory. So the host refuses an entry only during a transfer, or if it does not lead in this term.</remarks>
    /// <param name="entry">It is not copied, and belongs to the host from now on.</param>
    void Propose(ReadOnlyMemory<byte> entry, long term);

    /// <summary>Returns Raft's state without waking the group. Null if the replica has stopped.</summary>
    Task<ReplicaStatus?> GetStatusAsync();

    /// <summary>Changes the members. Returns true when the change is applied, and false if it was refused or the leadership has ended.</summary>
    Task<bool> ChangeMembersAsync(IReadOnlyList<ReplicaKey> voters, IReadOnlyList<ReplicaKey> learners, long term);

    /// <summary>Hands the leadership to a voter. Completes when this replica no longer leads, or takes entries again.</summary>
    Task TransferAsync(ReplicaKey target);

    /// <summary>Passes the snapshot and all entries to another state machine, committed or not. Returns false if the replica has stopped.</summary>
    Task<bool> ReplayAsync(IReplicaState state);
}

/// <summary>The state that a replica's entries build.</summary>
public interface IReplicaState
{
    /// <summary>Applies an entry. If its memory has a manager, the state must pin it to keep it.</summary>
    void Apply(long index, ReadOnlyMemory<byte> entry);

    /// <summary>Replaces the state by a snapshot.</summary>
    void Restore(ReadOnlyMemory<byte> snapshot);
}

/// <summary>The engine's side of a replica. The host calls it from one thread at a time, without a lock. No call may wait.</summary>
public interface IReplicaMachine : IReplicaState
{
    /// <summary>Asked after entries were applied. Returns true once for each snapshot that may replace the entries up to its index.</summary>
    bool TryTakeSnapshot(out long index, out ReadOnlyMemory<byte> snapshot);

    /// <summary>The role or the term has changed. Entries of the next leader may have been applied before.</summary>
    void OnLeadershipChanged(bool leads, long term);

    /// <summary>A proposed entry did not enter the log.</summary>
    void OnRefused(ReadOnlyMemory<byte> entry);
}

/// <summary>What the heartbeats of a holder say.</summary>
public enum PeerState
{
    /// <summary>It is suspected, or shares no group with this server.</summary>
    Down,

    /// <summary>It takes part in its groups, but cannot lead.</summary>
    Votes,

    /// <summary>It can lead.</summary>
    Serves,
}

/// <summary>What the log stores about a replica besides Raft's state.</summary>
/// <param name="Group">See <see cref="Lease.GroupId"/>. From 0.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Number">See <see cref="ReplicaKey.Number"/>.</param>
public readonly record struct ReplicaLabel(long Group, TopicPartition Partition, int Number);

/// <summary>A recovered log.</summary>
/// <param name="Holder">The random number that the log got when it was empty, from 1.</param>
/// <param name="Address">Host and port at which the other holders reach this one.</param>
/// <param name="Replicas">The stored replicas.</param>
/// <param name="Tombstones">The last removed replica of each group that has none now.</param>
public sealed record ReplicaLog(int Holder, string Address, IReadOnlyList<ReplicaLabel> Replicas, IReadOnlyList<ReplicaLabel> Tombstones);

/// <summary>Raft's state of a replica.</summary>
/// <param name="LeadsTerm">The term in which it leads. 0 if it does not.</param>
/// <param name="LastTerm">The term of its last entry.</param>
/// <param name="LastIndex">The index of its last entry.</param>
/// <param name="CommitIndex">The last entry that it knows to be committed.</param>
/// <param name="IsJoint">Whether a change of several voters is under way.</param>
/// <param name="Members">The applied membership, with this replica and with outgoing voters.</param>
public sealed record ReplicaStatus(
    long LeadsTerm, long LastTerm, long LastIndex, long CommitIndex, bool IsJoint, IReadOnlyList<ReplicaMember> Members);

/// <summary>A member of a group.</summary>
/// <param name="Key">The replica.</param>
/// <param name="Votes">False for a learner.</param>
/// <param name="Match">On a leader, the last entry that the member has synced. For the leader itself, its last entry.</param>
public readonly record struct ReplicaMember(ReplicaKey Key, bool Votes, long Match);

using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Leases decide which process may write to a partition. A lease's epoch only grows, and every manifest write names its epoch.</summary>
public interface ILeaseStore
{
    /// <summary>
    /// Takes all leases of live topics, even held ones, and ends all other sessions, in one transaction. Only the owner of the data folder may call
    /// this.
    /// </summary>
    /// <param name="incarnation">The new holder.</param>
    /// <param name="nodeLog">The new holder's node log. A lease whose tail is in another node log is refused.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/> if a partition's tail is in another node log.</exception>
    Task<IReadOnlyList<Lease>> TakeAllLeasesAsync(Guid incarnation, Guid nodeLog, CancellationToken ct);

    /// <summary>
    /// Takes all free leases of one topic in one statement. Only a unified server calls this, for a topic that it has created or enlarged. Ignores leases
    /// whose tails are in another node log.
    /// </summary>
    Task<IReadOnlyList<Lease>> TakeTopicLeasesAsync(TopicId topic, Guid incarnation, Guid? nodeLog, CancellationToken ct);

    /// <summary>
    /// Takes the given leases that are free. A lease is free if it has no holder, if its holder's session has ended, or if the caller holds it. Ignores
    /// leases that have changed since they were observed or are reserved for another process, topics that keep their tails in a node log, and topics of
    /// other agent groups.
    /// </summary>
    /// <returns>The leases taken.</returns>
    Task<IReadOnlyList<Lease>> TakeLeasesAsync(Guid incarnation, IReadOnlyCollection<HeldLease> observed, CancellationToken ct);

    /// <summary>Releases the given leases that this incarnation still holds, in one transaction.</summary>
    /// <param name="incarnation">The holder.</param>
    /// <param name="held">The leases at the epochs at which they are held.</param>
    /// <param name="successor">The process that takes them next. If null, any process may.</param>
    /// <param name="reservation">Until this time has passed, only the successor may take them.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>The released partitions.</returns>
    Task<IReadOnlyList<TopicPartition>> ReleaseLeasesAsync(
        Guid incarnation, IReadOnlyCollection<HeldLease> held, Guid? successor, TimeSpan reservation, CancellationToken ct);

    /// <summary>Sets which agent should lead a partition if it can. Null leaves it to the assignment. Clears the balancer's choice.</summary>
    /// <returns>False if there is no such live partition.</returns>
    Task<bool> PreferAgentAsync(TopicPartition partition, string? agentId, CancellationToken ct);

    /// <summary>
    /// Reads the lease rows of some partitions, including those of deleted topics. The result includes every transaction that any process committed
    /// before the call. Linearizable reads depend on this, so a replicated store must ask its primary.
    /// </summary>
    Task<IReadOnlyList<Lease>> ReadLeasesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct);

    /// <summary>All lease rows, including those of deleted topics.</summary>
    Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken ct);

    /// <summary>
    /// Node-log groups of deleted topics whose lease rows are gone, but whose batches may still be in a node log. If a group has neither a lease nor
    /// an entry here, the metadata has lost it or is an older copy.
    /// </summary>
    Task<IReadOnlyList<DeletedGroup>> ListDeletedGroupsAsync(CancellationToken ct);

    /// <summary>Removes groups from <see cref="ListDeletedGroupsAsync"/> once no node log has a batch of them.</summary>
    Task ForgetDeletedGroupsAsync(IReadOnlyList<long> groups, CancellationToken ct);
}

/// <summary>One row of <c>partition_leases</c>.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="GroupId">The partition's number in node logs, or that of its Raft group; never reused.</param>
/// <param name="Epoch">The current epoch.</param>
/// <param name="Holder">The incarnation that holds the lease, or null.</param>
/// <param name="NodeLog">The node log with the tail that is not yet in objects, or null.</param>
/// <param name="EndOffset">The offset after the last one committed to the manifest.</param>
/// <param name="LogStartOffset">First readable offset.</param>
/// <param name="TopicDeleted">Whether the topic is deleted.</param>
public sealed record Lease(
    TopicPartition Partition, long GroupId, long Epoch, Guid? Holder, Guid? NodeLog, long EndOffset, long LogStartOffset, bool TopicDeleted)
{
    /// <summary>The process that is about to take the lease from its last holder, or null.</summary>
    public Guid? Successor { get; init; }

    /// <summary>The agent that should lead the partition if it can. Null leaves it to the assignment.</summary>
    public string? PreferredAgent { get; init; }

    /// <summary>The agent that the balancer has chosen to lead the partition. Null if it has chosen none, or if there is a pin.</summary>
    public string? BalancedAgent { get; init; }

    /// <summary>The transactions that are open at <see cref="EndOffset"/>.</summary>
    public IReadOnlyList<OpenTransaction> OpenTransactions { get; init; } = [];

    /// <summary>The offset after the newest abort marker in the manifest. 0 if there is none.</summary>
    public long AbortedEndOffset { get; init; }

    /// <summary>
    /// Null except after a restore, until a leader has ended all open transactions. It commits those that are listed here, and aborts the others.
    /// </summary>
    public IReadOnlyList<CommitVerdict>? Verdicts { get; init; }

    /// <summary>The replicas of a quorum partition. Null for other durabilities, and until a grown server's partitions are placed.</summary>
    public ReplicaSet? Replicas { get; init; }

    /// <summary>The Raft term of the last leader that has taken the lease of a quorum partition.</summary>
    public long Term { get; init; }

    /// <summary>Who may append. It is current only in a lease that was just taken or read.</summary>
    public WriteGate Gate { get; init; }

    /// <summary>See <see cref="GateChange.Turn"/>.</summary>
    public long GateTurn { get; init; }

    /// <summary>The splits of the partition. Only a lease of a split topic that was just taken has them.</summary>
    public Lineage? Splits { get; init; }

    /// <summary>The first offset of the oldest open transaction. Null if there is none.</summary>
    public long? FirstOpenOffset => OpenTransactions.Count == 0 ? null : OpenTransactions.Min(static t => t.FirstOffset);
}

/// <summary>A lease at the epoch at which it was seen or is held.</summary>
public readonly record struct HeldLease(TopicPartition Partition, long Epoch);

/// <summary>A partition of a deleted topic whose lease row is gone.</summary>
/// <param name="GroupId">The partition's number in node logs.</param>
/// <param name="NodeLog">The node log that may have its batches; null if an older version, which did not record it, removed the lease row.</param>
public readonly record struct DeletedGroup(long GroupId, Guid? NodeLog);

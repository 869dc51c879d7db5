using System.Text.Json.Serialization;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Stores the replicas of quorum partitions, and gives their leases to Raft's leaders. A session registers its holder.</summary>
public interface IReplicaStore
{
    /// <summary>Creates a quorum topic with the replicas of each partition. Refuses while a server of an older version has a session.</summary>
    Task CreateQuorumTopicAsync(TopicDescription topic, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct);

    /// <summary>Raises the number of partitions of a quorum topic. The replicas are those of the last partitions.</summary>
    Task AddQuorumPartitionsAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct);

    /// <summary>Takes leases, even held ones. Ignores claims of another group, or of a lower term than the last one.</summary>
    /// <returns>The leases taken.</returns>
    Task<IReadOnlyList<Lease>> TakeQuorumLeasesAsync(Guid incarnation, IReadOnlyList<LeaderClaim> claims, CancellationToken ct);

    /// <summary>Replaces the replicas of the rows that are unchanged. Returns for each change whether it took effect.</summary>
    Task<IReadOnlyList<bool>> ChangeReplicasAsync(IReadOnlyList<ReplicaChange> changes, CancellationToken ct);

    /// <summary>
    /// Gives a partition a new group, which fences the old one. Aborts the open transactions that include the partition, lowers committed offsets
    /// to its end, and leaves a cut to its next leader. Returns false if the row has changed.
    /// </summary>
    Task<bool> RefoundAsync(Refounding plan, CancellationToken ct);

    /// <summary>Removes a holder that has no session.</summary>
    Task ForgetHolderAsync(int holder, CancellationToken ct);

    /// <summary>Returns those topics that are known to be deleted.</summary>
    Task<IReadOnlyList<TopicId>> FilterDeletedTopicsAsync(IReadOnlyList<TopicId> topics, CancellationToken ct);
}

/// <summary>A replica's statement that it leads its group in a term.</summary>
public readonly record struct LeaderClaim(TopicPartition Partition, long Group, long Term);

/// <summary>A change of a partition's replicas.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Group">The group that the row must have.</param>
/// <param name="Replicas">The new replicas. The row must have the revision before theirs.</param>
/// <param name="Term">For a leader's report, the term that the row must have. Otherwise 0.</param>
public sealed record ReplicaChange(TopicPartition Partition, long Group, ReplicaSet Replicas, long Term)
{
    internal static ReplicaChange Of(Lease row, ReplicaSet next, long term = 0) =>
        new(row.Partition, row.GroupId, next with { Revision = (row.Replicas?.Revision ?? 0) + 1 }, term);
}

/// <summary>The new group of a partition that has lost its majority.</summary>
/// <param name="Lease">The partition, with the epoch that its row must have.</param>
/// <param name="TieredEndOffset">The end that its row must have.</param>
/// <param name="EndOffset">The end of the records that remain.</param>
/// <param name="Replicas">The replicas of the new group.</param>
/// <param name="Producers">The producers that may have an open transaction in those records.</param>
public sealed record Refounding(HeldLease Lease, long TieredEndOffset, long EndOffset, ReplicaSet Replicas, IReadOnlyList<long> Producers)
{
    /// <summary>Whether the old group has acknowledged nothing. Transactions and offsets then stay as they are.</summary>
    /// <remarks>A node of an older version refuses a call with this field.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLossless { get; init; }
}

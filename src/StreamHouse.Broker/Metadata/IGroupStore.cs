using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// Stores consumer groups: their last generation and their committed offsets. Concurrent commits share a transaction. Commits of one group take
/// effect in call order.
/// </summary>
/// <remarks>
/// In a cluster, the coordinator of a group passes its lease to each write. The write takes effect only while the coordinator holds the lease, and is
/// refused with <see cref="BrokerErrorCode.NotLeader"/> otherwise. The next coordinator reads every write that took effect.
/// </remarks>
public interface IGroupStore
{
    /// <summary>Stores offsets. They are durable when the task completes. Offsets of unknown topics are skipped.</summary>
    /// <returns>For each offset, whether it was stored.</returns>
    Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>
    /// Stores offsets for an open transaction. Deleting the group or its offsets removes them too. When the transaction commits, they replace only
    /// offsets that were staged or committed before this call.
    /// </summary>
    /// <returns>For each offset, whether it was stored.</returns>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidTransactionState"/> if the transaction has ended, or <see cref="BrokerErrorCode.TransactionLimitReached"/>.
    /// </exception>
    Task<IReadOnlyList<bool>> StageOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>All offsets that a group has committed on live topics.</summary>
    Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct);

    /// <summary>Returns the committed offsets of all groups on live topics, sorted by group. Prefer <see cref="OffsetPages"/>.</summary>
    Task<IReadOnlyList<CommittedOffset>> ListOffsetsAsync(CancellationToken ct);

    /// <summary>Returns those of the groups from a stored name on. The page ends with the group in which it passes <paramref name="limit"/>.</summary>
    Task<OffsetPage> ListOffsetPageAsync(string from, int limit, CancellationToken ct);

    /// <summary>Removes a group's committed offsets of some partitions.</summary>
    Task DeleteOffsetsAsync(string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>
    /// A group that was saved, or has committed or staged offsets; otherwise null. Offsets of a deleted topic count until its rows are removed.
    /// </summary>
    Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct);

    /// <summary>All groups that <see cref="FindGroupAsync"/> finds, ordered by name.</summary>
    Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct);

    /// <summary>All groups whose members are stored, or those that <paramref name="isWanted"/> selects by name.</summary>
    Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct, Func<string, bool>? isWanted = null);

    /// <summary>
    /// Stores a group's generation with its members. It is durable when the task completes. A generation below the stored one is ignored.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="members">The members, in a format of the engine. Null if there are none, or if they must join again after a restart.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <param name="lease">The coordinator's lease.</param>
    Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>Stores when a group lost its last member, and removes its members; null if it has members. Ignores groups that were never saved.</summary>
    Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>
    /// Removes a group's offsets that were committed before a given time, and the group itself if none remain. Does nothing if the group has members
    /// or lost its last one after that time. A staged offset keeps the group, and the committed offset of its partition.
    /// </summary>
    /// <returns>The number of removed offsets.</returns>
    Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct, CoordinatorLease? lease = null);

    /// <summary>Removes a group with its offsets. Returns false if the group does not exist.</summary>
    Task<bool> DeleteGroupAsync(string group, CancellationToken ct, CoordinatorLease? lease = null);
}

/// <summary>The lease under which a process of a cluster coordinates the groups of a shard.</summary>
/// <param name="Shard">The shard. It has the same kind of lease as a partition.</param>
/// <param name="Epoch">The epoch of the lease.</param>
/// <param name="Holder">The process's incarnation.</param>
public sealed record CoordinatorLease(TopicPartition Shard, long Epoch, Guid Holder);

/// <summary>A stored group, without its offsets.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="Generation">The last generation with assignments; 0 if the group never had members.</param>
/// <param name="ProtocolType">The protocol type; empty if the group never had members.</param>
/// <param name="EmptiedAt">When the group lost its last member; null if it has members or never had any.</param>
public sealed record StoredGroup(string Group, int Generation, string ProtocolType, DateTimeOffset? EmptiedAt)
{
    /// <summary>Whether the group had members when this was stored.</summary>
    public bool HasMembers => Generation > 0 && EmptiedAt is null;

    /// <summary>
    /// Since when the members hold their partitions, in a format of the engine, or null. <see cref="IGroupStore.SaveGenerationAsync"/> stores it with
    /// the members, and <see cref="IGroupStore.ListMembersAsync"/> returns it. For a group without members, the other reads return it.
    /// </summary>
    public byte[]? PartitionEpochs { get; init; }

    /// <summary>
    /// Whether this is a share group. It refuses offsets with <see cref="BrokerErrorCode.GroupNotFound"/>, and
    /// <see cref="IGroupStore.DeleteGroupAsync"/> with <see cref="BrokerErrorCode.InconsistentGroupProtocol"/>. False is not sent, because an older
    /// Raft leader refuses unknown fields.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsShare { get; init; }
}

/// <summary>A stored group with its members.</summary>
/// <param name="Group">The group.</param>
/// <param name="Members">What <see cref="IGroupStore.SaveGenerationAsync"/> has stored.</param>
public readonly record struct StoredMembers(StoredGroup Group, ReadOnlyMemory<byte> Members);

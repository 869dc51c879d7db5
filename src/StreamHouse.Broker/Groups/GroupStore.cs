using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// The stored groups of one coordinator: all of them, or in a cluster those of a shard. Every write names the coordinator's lease, so that it cannot
/// take effect once another process coordinates the shard.
/// </summary>
/// <param name="store">Stores all groups.</param>
/// <param name="lease">The coordinator's lease. Null for a unified server, which coordinates every group.</param>
internal sealed class GroupStore(IGroupStore store, CoordinatorLease? lease)
{
    public Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction? transaction, CancellationToken ct) =>
        transaction is { } open ? store.StageOffsetsAsync(group, offsets, open, ct, lease) : store.CommitOffsetsAsync(group, offsets, ct, lease);

    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct) => store.FetchOffsetsAsync(group, ct);

    public Task DeleteOffsetsAsync(string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        store.DeleteOffsetsAsync(group, partitions, ct, lease);

    public Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct) => store.FindGroupAsync(group, ct);

    /// <summary>The groups of this coordinator, ordered by name.</summary>
    public async Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct) =>
        [.. (await store.ListGroupsAsync(ct)).Where(g => IsMine(g.Group))];

    /// <summary>The groups of this coordinator whose members are stored.</summary>
    public Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct) => store.ListMembersAsync(ct, IsMine);

    public Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct) => store.SaveGenerationAsync(group, members, ct, lease);

    public Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct) => store.SetEmptiedAsync(group, emptiedAt, ct, lease);

    public Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct) => store.ExpireAsync(group, before, ct, lease);

    public Task<bool> DeleteGroupAsync(string group, CancellationToken ct) => store.DeleteGroupAsync(group, ct, lease);

    private bool IsMine(string group) => lease is null || GroupShards.NumberOf(group) == lease.Shard.Partition;
}

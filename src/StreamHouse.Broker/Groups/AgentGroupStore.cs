using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// The consumer groups of one agent group. Each agent group has coordinators of its own, so a consumer group of the same name in another one is a
/// different group. The metadata keeps them apart by a prefix of the name.
/// </summary>
/// <param name="store">Stores the groups of all agent groups.</param>
/// <param name="agentGroup">The agent group. The default one is empty, and its groups have no prefix.</param>
internal sealed class AgentGroupStore(IGroupStore store, string agentGroup) : IGroupStore
{
    private readonly string _prefix = PrefixOf(agentGroup);

    /// <summary>The prefix of the stored names of consumer groups in an agent group.</summary>
    public static string PrefixOf(string agentGroup) => agentGroup.Length == 0 ? "" : $"{GroupName.Separator}{agentGroup}{GroupName.Separator}";

    public Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.CommitOffsetsAsync(_prefix + group, offsets, ct, lease);

    public Task<IReadOnlyList<bool>> StageOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.StageOffsetsAsync(_prefix + group, offsets, transaction, ct, lease);

    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct) => store.FetchOffsetsAsync(_prefix + group, ct);

    public async Task<IReadOnlyList<CommittedOffset>> ListOffsetsAsync(CancellationToken ct) => Own(await store.ListOffsetsAsync(ct));

    public async Task<OffsetPage> ListOffsetPageAsync(string from, int limit, CancellationToken ct)
    {
        OffsetPage page = await store.ListOffsetPageAsync(from, limit, ct);
        return page with { Offsets = Own(page.Offsets) };
    }

    public Task DeleteOffsetsAsync(string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.DeleteOffsetsAsync(_prefix + group, partitions, ct, lease);

    public async Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct) =>
        await store.FindGroupAsync(_prefix + group, ct) is { } found ? found with { Group = group } : null;

    public async Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct) =>
        [.. (await store.ListGroupsAsync(ct)).Where(g => IsMine(g.Group)).Select(g => g with { Group = NameOf(g.Group) })];

    public async Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct, Func<string, bool>? isWanted = null) =>
    [
        .. (await store.ListMembersAsync(ct, g => IsMine(g) && isWanted?.Invoke(NameOf(g)) != false))
            .Select(m => m with { Group = m.Group with { Group = NameOf(m.Group.Group) } }),
    ];

    public Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.SaveGenerationAsync(group with { Group = _prefix + group.Group }, members, ct, lease);

    public Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.SetEmptiedAsync(_prefix + group, emptiedAt, ct, lease);

    public Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.ExpireAsync(_prefix + group, before, ct, lease);

    public Task<bool> DeleteGroupAsync(string group, CancellationToken ct, CoordinatorLease? lease = null) =>
        store.DeleteGroupAsync(_prefix + group, ct, lease);

    private List<CommittedOffset> Own(IReadOnlyList<CommittedOffset> offsets) =>
        [.. offsets.Where(o => IsMine(o.Group)).Select(o => o with { Group = NameOf(o.Group) })];

    private bool IsMine(string stored) => _prefix.Length > 0 ? stored.StartsWith(_prefix, StringComparison.Ordinal) : !GroupName.HasPrefix(stored);

    private string NameOf(string stored) => stored[_prefix.Length..];
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

/// <summary>An in-memory store for groups and offsets. Tests can make its calls fail or wait.</summary>
internal sealed class MemoryGroupStore : IGroupStore
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, StoredGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Group, TopicPartition Partition), GroupOffset> _offsets = [];

    /// <summary>The lease of the coordinator that uses this store.</summary>
    public CoordinatorLease? Lease { get; set; }

    /// <summary>Runs before a generation is saved.</summary>
    public Func<Task>? BeforeSave { get; set; }

    /// <summary>Runs before offsets are stored.</summary>
    public Func<Task>? BeforeCommit { get; set; }

    /// <summary>Runs before offsets or groups are deleted, or expire.</summary>
    public Func<Task>? BeforeDelete { get; set; }

    /// <summary>Runs before a group is looked up.</summary>
    public Func<Task>? BeforeFind { get; set; }

    /// <summary>Runs before groups or their members are listed.</summary>
    public Func<Task>? BeforeList { get; set; }

    public async Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        await (BeforeCommit?.Invoke() ?? Task.CompletedTask);
        lock (_lock)
        {
            foreach (GroupOffset offset in offsets)
            {
                _offsets[(group, offset.Partition)] = offset;
            }
        }
        return [.. offsets.Select(_ => true)];
    }

    public Task<IReadOnlyList<bool>> StageOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction, CancellationToken ct, CoordinatorLease? lease = null) =>
        throw new NotSupportedException("Tests of transactions use the SQL store.");

    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct)
    {
        lock (_lock)
        {
            return Task.FromResult<IReadOnlyList<GroupOffset>>(
                [.. _offsets.Where(o => o.Key.Group == group).Select(o => o.Value).OrderBy(o => o.Partition.Topic.Value).ThenBy(o => o.Partition.Partition)]);
        }
    }

    public Task<IReadOnlyList<CommittedOffset>> ListOffsetsAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            return Task.FromResult<IReadOnlyList<CommittedOffset>>(
                [.. _offsets.OrderBy(o => o.Key.Group, StringComparer.Ordinal)
                    .Select(o => new CommittedOffset(o.Key.Group, o.Value.Partition, o.Value.Offset))]);
        }
    }

    public async Task<OffsetPage> ListOffsetPageAsync(string from, int limit, CancellationToken ct) => new(await ListOffsetsAsync(ct), null);

    public async Task DeleteOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        await (BeforeDelete?.Invoke() ?? Task.CompletedTask);
        Remove(o => o.Group == group && partitions.Contains(o.Partition));
    }

    public async Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct)
    {
        await (BeforeFind?.Invoke() ?? Task.CompletedTask);
        return List().FirstOrDefault(g => g.Group == group);
    }

    public async Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct)
    {
        await (BeforeList?.Invoke() ?? Task.CompletedTask);
        return List();
    }

    public async Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct, Func<string, bool>? isWanted = null)
    {
        await (BeforeList?.Invoke() ?? Task.CompletedTask);
        lock (_lock)
        {
            return [.. _members.Where(m => isWanted?.Invoke(m.Key) != false).Select(m => new StoredMembers(_groups[m.Key], m.Value))];
        }
    }

    public async Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        await (BeforeSave?.Invoke() ?? Task.CompletedTask);
        lock (_lock)
        {
            if (_groups.GetValueOrDefault(group.Group) is not { } known || known.Generation <= group.Generation)
            {
                _groups[group.Group] = group;
                SetMembers(group.Group, members);
            }
        }
    }

    public Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        lock (_lock)
        {
            if (_groups.TryGetValue(group, out StoredGroup? known))
            {
                _groups[group] = known with { EmptiedAt = emptiedAt };
                SetMembers(group, emptiedAt is null ? _members.GetValueOrDefault(group) : null);
            }
        }
        return Task.CompletedTask;
    }

    public async Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        await (BeforeDelete?.Invoke() ?? Task.CompletedTask);
        lock (_lock)
        {
            StoredGroup? known = _groups.GetValueOrDefault(group);
            int expired = known is not null && !(known.EmptiedAt < before) ? 0 : Remove(o => o.Group == group && _offsets[o].CommittedAt < before);
            if (known?.EmptiedAt < before && !_offsets.Keys.Any(o => o.Group == group))
            {
                _groups.Remove(group);
            }
            return expired;
        }
    }

    public async Task<bool> DeleteGroupAsync(string group, CancellationToken ct, CoordinatorLease? lease = null)
    {
        lease.ShouldBe(Lease, "every write names the lease");
        await (BeforeDelete?.Invoke() ?? Task.CompletedTask);
        lock (_lock)
        {
            SetMembers(group, null);
            return _groups.Remove(group) | (Remove(o => o.Group == group) > 0);
        }
    }

    private List<StoredGroup> List()
    {
        lock (_lock)
        {
            return
            [
                .. _offsets.Keys.Select(k => k.Group).Concat(_groups.Keys).Distinct().Order(StringComparer.Ordinal)
                    .Select(g => _groups.GetValueOrDefault(g) ?? new StoredGroup(g, 0, "", null)),
            ];
        }
    }

    private void SetMembers(string group, byte[]? members)
    {
        _members.Remove(group);
        if (members is not null)
        {
            _members.Add(group, members);
        }
    }

    private int Remove(Func<(string Group, TopicPartition Partition), bool> condition)
    {
        lock (_lock)
        {
            return _offsets.Keys.Where(condition).ToArray().Count(_offsets.Remove);
        }
    }
}

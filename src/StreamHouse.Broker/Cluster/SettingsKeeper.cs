using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Cluster;

/// <summary>Reads and changes the cluster's settings.</summary>
/// <param name="store">The metadata.</param>
/// <param name="cluster">Follows the changes of other processes. Null for a unified server.</param>
/// <param name="partitionsPerTopicMax">Maximum number of partitions of a topic.</param>
internal sealed class SettingsKeeper(ISettingStore store, ClusterFollower? cluster, int partitionsPerTopicMax)
{
    private readonly Lock _lock = new();

    // Otherwise concurrent changes could exceed the number of settings that groups may have.
    private readonly AsyncGate _groupChanges = new(1);
    private volatile ClusterSettings _own = ClusterSettings.None;
    private long _versionOfOwn;

    /// <summary>The settings as last read.</summary>
    public ClusterSettings Current => cluster?.View.Settings ?? _own;

    /// <summary>Reads the settings.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        if (cluster is null)
        {
            await ReadOwnAsync(ct);
        }
        else
        {
            await cluster.ReadAsync();
        }
    }

    /// <summary>Changes settings, all of them or none. A null value removes a setting.</summary>
    /// <exception cref="BrokerException">See <see cref="ClusterSettings.Check"/>.</exception>
    public async Task ChangeAsync(IEnumerable<KeyValuePair<string, string?>> changes, CancellationToken ct)
    {
        IReadOnlyDictionary<string, string?> valid = ClusterSettings.Check(changes);
        if (ClusterSettings.Read(valid.Where(s => s.Value is not null).ToDictionary(s => s.Key, s => s.Value!)).PartitionsDefault > partitionsPerTopicMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                $"num.partitions cannot be above {partitionsPerTopicMax}, the limit of a topic. Raise Topics:PartitionsPerTopicMax on all servers first.");
        }
        await store.ChangeSettingsAsync(cluster?.Scope.Qualify(valid) ?? valid, ct);

        // A stored change takes effect, even if the caller has stopped waiting.
        await ReadAsync(CancellationToken.None);
    }

    /// <summary>See <see cref="ICluster.ChangeGroupSettingsAsync"/>.</summary>
    public async Task ChangeGroupAsync(string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);
        await _groupChanges.EnterAsync();
        try
        {
            GroupSettings present = Current.Groups;
            Dictionary<string, string?> all = QueueDefaults.Complete(group, present.RowsOf(group), changes, cluster?.HasOlderServers == true);
            RequireRoom(present, group, all);
            Dictionary<string, string?> rows = GroupSettings.ToRows(group, all);
            await store.ChangeSettingsAsync(cluster?.Scope.Qualify(rows) ?? rows, ct);
            await ReadAsync(CancellationToken.None);
        }
        finally
        {
            _groupChanges.Leave();
        }
    }

    private static void RequireRoom(GroupSettings present, string group, Dictionary<string, string?> changes)
    {
        IReadOnlyDictionary<string, string> values = present.Of(group);
        int added = changes.Where(c => c.Key != QueueDefaults.MarkName).Sum(c => (c.Value is null ? 0 : 1) - (values.ContainsKey(c.Key) ? 1 : 0));
        if (added > 0 && present.Count + added > GroupSettings.ValuesMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig, $"All groups together can have {GroupSettings.ValuesMax} settings. Delete those of unused groups.");
        }

        bool addsMark = changes.GetValueOrDefault(QueueDefaults.MarkName) is not null && !present.RowsOf(group).ContainsKey(QueueDefaults.MarkName);
        if (addsMark && present.Marks >= GroupSettings.MarksMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidConfig, $"At most {GroupSettings.MarksMax} groups can have queues. Delete unused ones.");
        }
    }

    // Of two overlapping reads, the one with the higher version has every change that the other has.
    private async Task ReadOwnAsync(CancellationToken ct)
    {
        SettingChanges read = await store.ReadSettingChangesAsync(Interlocked.Read(ref _versionOfOwn), ct);
        lock (_lock)
        {
            if (read.Version > _versionOfOwn || _versionOfOwn == 0)
            {
                _own = read.All is { } all ? ClusterSettings.Read(all) : _own.With(read.Changed!);
                Interlocked.Exchange(ref _versionOfOwn, read.Version);
            }
        }
    }
}

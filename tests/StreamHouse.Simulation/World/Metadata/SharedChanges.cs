using StreamHouse.Broker.Metadata;

namespace StreamHouse.Simulation.World.Metadata;

/// <summary>
/// Reads each change of the cluster once, and gives all processes the same objects. Otherwise a hundred processes in one would each parse and keep
/// all rows. Only for runs that delete no topic.
/// </summary>
internal sealed class SharedChanges
{
    private readonly List<ClusterChanges> _history = [];

    public async Task<ClusterChanges> ReadAsync(IMetadataStore store, long since)
    {
        ClusterChanges now = await store.ReadChangesAsync(_history.Count == 0 ? 0 : _history[^1].Version, CancellationToken.None);
        if (now.Nodes is not null)
        {
            // A reader may skip versions, so each one gets all settings.
            _history.Add(now with { Settings = await store.ReadSettingsAsync(CancellationToken.None), ChangedSettings = null });
        }
        List<ClusterChanges> newestFirst = _history[(_history.FindLastIndex(changes => changes.Version <= since) + 1)..];
        newestFirst.Reverse();
        return newestFirst.Count == 0 ? now : newestFirst[0] with
        {
            HasExpiredSessions = now.HasExpiredSessions,
            GroupsWithExpired = now.GroupsWithExpired,
            Topics = [.. newestFirst.SelectMany(changes => changes.Topics).DistinctBy(topic => topic.Id)],
            Leases = [.. newestFirst.SelectMany(changes => changes.Leases).DistinctBy(row => row.Partition)],
        };
    }
}

using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>Reads and changes the cluster's settings.</summary>
/// <param name="store">The metadata.</param>
/// <param name="cluster">Follows the changes of other processes. Null for a unified server.</param>
/// <param name="partitionsPerTopicMax">Maximum number of partitions of a topic.</param>
internal sealed class SettingsKeeper(ISettingStore store, ClusterFollower? cluster, int partitionsPerTopicMax)
{
    private volatile ClusterSettings _own = ClusterSettings.None;

    /// <summary>The settings as last read.</summary>
    public ClusterSettings Current => cluster?.View.Settings ?? _own;

    /// <summary>Reads the settings.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        if (cluster is null)
        {
            _own = ClusterSettings.Read(await store.ReadSettingsAsync(ct));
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
        await ReadAsync(ct);
    }
}

using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Metadata;

/// <summary>Shows queues to the features that must respect them. It reads nothing in a cluster without queues.</summary>
internal sealed class QueueRows(IQueueStore store, ICluster cluster)
{
    public Task<IReadOnlyList<QueueRow>> ListAsync(CancellationToken ct) =>
        cluster.Settings.QueueResets is null ? Task.FromResult<IReadOnlyList<QueueRow>>([]) : store.ListQueuesAsync(null, null, ct);

    public QueueRules RulesOf(QueueRow row) => QueueRules.Of(cluster.Settings.Groups, GroupName.WithoutPrefix(row.Group));
}

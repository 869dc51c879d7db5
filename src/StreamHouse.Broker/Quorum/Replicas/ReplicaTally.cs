using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Counts the partitions that have the same holders, so that a new topic is placed without a walk over all. Thread-safe.</summary>
internal sealed class ReplicaTally
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (ReplicaSet Replicas, int Partitions)> _alike = [];
    private ClusterView _counted = ClusterView.Unknown;

    /// <summary>Returns one set of replicas for each choice of holders in a view, with the number of its partitions.</summary>
    public List<(ReplicaSet Replicas, int Partitions)> Count(ClusterView view)
    {
        lock (_lock)
        {
            List<Lease>? changed = view.RowsChangedSince(_counted);
            if (changed is null)
            {
                _alike.Clear();
                _counted = ClusterView.Unknown;
            }
            foreach (Lease row in changed ?? view.Leases)
            {
                Add(_counted.FindLease(row.Partition)?.Replicas, -1);
                Add(row.Replicas, 1);
            }
            _counted = view;
            return [.. _alike.Values];
        }
    }

    private void Add(ReplicaSet? replicas, int more)
    {
        if (replicas is null)
        {
            return;
        }
        string key = string.Join(' ', replicas.WantedHolders().Append(replicas.Preferred));
        int partitions = _alike.GetValueOrDefault(key).Partitions + more;
        _alike[key] = (replicas, partitions);
        if (partitions == 0)
        {
            _alike.Remove(key);
        }
    }
}

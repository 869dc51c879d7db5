using System.Runtime.InteropServices;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Counts the partitions that have the same holders, so that a new topic is placed without a walk over all. Thread-safe.</summary>
internal sealed class ReplicaTally
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (string Key, ReplicaSet Replicas, int Partitions)> _alike = [];

    // The next topic may come in a month. Until then, a whole view would keep a second row of each partition alive.
    private readonly Dictionary<TopicPartition, string> _keys = [];
    private ViewStep _counted = ClusterView.Unknown.Step;

    /// <summary>Returns one set of replicas for each choice of holders in a view, with the number of its partitions.</summary>
    public List<(ReplicaSet Replicas, int Partitions)> Count(ClusterView view)
    {
        lock (_lock)
        {
            List<Lease>? changed = view.RowsChangedSince(_counted);
            if (changed is null)
            {
                _alike.Clear();
                _keys.Clear();
            }
            foreach (DeletedRow row in view.RowsDeletedSince(_counted) ?? [])
            {
                Remove(row.Partition);
            }
            foreach (Lease row in changed ?? view.Leases)
            {
                Remove(row.Partition);
                Add(row);
            }
            _counted = view.Step;
            return [.. _alike.Values.Select(static alike => (alike.Replicas, alike.Partitions))];
        }
    }

    private void Remove(TopicPartition partition)
    {
        if (_keys.Remove(partition, out string? key) && --CollectionsMarshal.GetValueRefOrNullRef(_alike, key).Partitions == 0)
        {
            _alike.Remove(key);
        }
    }

    private void Add(Lease row)
    {
        if (row.Replicas is not { } replicas)
        {
            return;
        }
        string text = string.Join(' ', replicas.WantedHolders().Append(replicas.Preferred));
        (string key, _, int partitions) = _alike.GetValueOrDefault(text, (text, replicas, 0));
        _alike[key] = (key, replicas, partitions + 1);
        _keys[row.Partition] = key;
    }
}

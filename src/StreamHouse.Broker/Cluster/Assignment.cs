using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Decides which process should lead each partition. This is a pure function of the cluster's view. All processes compute the same result, so they
/// need no election.
/// </summary>
/// <remarks>
/// Rendezvous hashing with bounded load: each partition goes to the process with the highest score that is not full. A process is full when it has its
/// share of all partitions of its agent group, by capacity, rounded up. Shards of consumer groups are partitions too, but are counted separately. The
/// partitions of each topic are also spread over processes and zones, with some slack. So few partitions move when a process joins or leaves.
/// Loads play no part, because each process would see other ones. The balancer stores its choices in the lease rows instead.
/// </remarks>
internal sealed class Assignment
{
    private readonly Dictionary<(string AgentGroup, bool IsHidden), Seating?> _seatings = [];
    private readonly bool _ignorePreferences;

    /// <summary>Computes <see cref="Leased"/> for a view.</summary>
    public Assignment(ClusterView view, bool ignorePreferences = false)
    {
        _ignorePreferences = ignorePreferences;
        Add(view, view.Topics.Values);
    }

    /// <summary>The result of <see cref="ComputeLeased"/>.</summary>
    public Dictionary<TopicPartition, ClusterNode> Leased { get; } = [];

    /// <summary>Assigns the partitions of all topics.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="ignorePreferences">Whether to ignore <see cref="Lease.PreferredAgent"/>.</param>
    /// <returns>The process of each partition. Omits partitions whose agent group has no process that can lead.</returns>
    public static Dictionary<TopicPartition, ClusterNode> Compute(ClusterView view, bool ignorePreferences = false)
    {
        Dictionary<TopicPartition, ClusterNode> assigned = ComputeLeased(view, ignorePreferences);
        foreach (Lease lease in view.Holders.Count > 0 ? view.Leases : [])
        {
            if (ReplicaViews.ChooseLeader(view, lease, ignorePreferences) is { } replica)
            {
                assigned[lease.Partition] = replica;
            }
        }
        return assigned;
    }

    /// <summary>Like <see cref="Compute"/>, without quorum partitions. The leader of each of those depends only on its own row.</summary>
    public static Dictionary<TopicPartition, ClusterNode> ComputeLeased(ClusterView view, bool ignorePreferences = false) =>
        new Assignment(view, ignorePreferences).Leased;

    /// <summary>Adds topics, without a walk over all partitions.</summary>
    /// <param name="view">A view that has the processes and the pins of the first one (<see cref="ClusterView.RowsChangedSince(ClusterView)"/>).</param>
    /// <param name="topics">Its new topics.</param>
    /// <returns>The older partitions that have another process now.</returns>
    public HashSet<TopicPartition> Add(ClusterView view, IEnumerable<TopicDescription> topics)
    {
        HashSet<TopicPartition> moved = [];
        foreach (IGrouping<(string AgentGroup, bool IsHidden), TopicDescription> group in topics
            .Where(t => DurabilityRules.Of(t.Durability).CanMove).GroupBy(t => (t.AgentGroup, t.IsHidden)))
        {
            if (!_seatings.TryGetValue(group.Key, out Seating? seating))
            {
                _seatings[group.Key] = seating = CreateSeating(view, group.Key.AgentGroup);
            }
            HashSet<TopicId> added = [.. group.Select(t => t.Id)];
            seating?.Add(group, partition => _ignorePreferences ? null : view.FindLease(partition)?.PreferredAgent, (partition, seated) =>
            {
                ClusterNode node = FindBalanced(view, partition, seating.Nodes) ?? seated;
                if (!added.Contains(partition.Topic) && Leased[partition].Incarnation != node.Incarnation)
                {
                    moved.Add(partition);
                }
                Leased[partition] = node;
            });
        }
        return moved;
    }

    /// <summary>Removes the partitions of whole topics, without a walk over all. None of them may be pinned.</summary>
    /// <returns>The other partitions that have another process now.</returns>
    public HashSet<TopicPartition> Remove(ClusterView view, HashSet<TopicPartition> deleted)
    {
        HashSet<TopicPartition> moved = [];
        foreach (Seating seating in _seatings.Values.OfType<Seating>())
        {
            seating.Remove(deleted, (partition, seated) =>
            {
                ClusterNode node = FindBalanced(view, partition, seating.Nodes) ?? seated;
                if (Leased[partition].Incarnation != node.Incarnation)
                {
                    moved.Add(partition);
                }
                Leased[partition] = node;
            });
        }
        foreach (TopicPartition partition in deleted)
        {
            Leased.Remove(partition);
        }
        return moved;
    }

    /// <summary>Whether most other processes of the agent group have had no connection to a process for a whole time-to-live.</summary>
    public static bool IsCutOff(ClusterView view, ClusterNode node)
    {
        if (view.Nodes.All(static n => n.Report.Unreachable.Count == 0))
        {
            return false;
        }
        int others = view.Nodes.Count(n => n != node && n.Session.AgentGroup == node.Session.AgentGroup);
        int without = view.Nodes.Count(n =>
            n != node && n.Session.AgentGroup == node.Session.AgentGroup && n.Report.Unreachable.Contains(node.Incarnation));
        return others > 1 && without * 2 > others;
    }

    private static Seating? CreateSeating(ClusterView view, string agentGroup)
    {
        List<ClusterNode> nodes = [.. view.Nodes.Where(n => n.Session.AgentGroup == agentGroup && n.Session.Capacity > 0 && !n.IsDraining)];
        List<ClusterNode> reachable = nodes.FindAll(n => !IsCutOff(view, n));

        // If no process can reach the others, clients and stores may still reach them all.
        List<ClusterNode> able = reachable.Count > 0 ? reachable : nodes;
        return able.Count > 0 ? new Seating(able) : null;
    }

    // The seating does not know the balancer's choices. Otherwise each would use up room of its agent, and displace another partition.
    private static ClusterNode? FindBalanced(ClusterView view, TopicPartition partition, List<ClusterNode> able) =>
        view.FollowsBalancer && view.FindLease(partition) is { } row && view.BalancedAgentOf(row) is { } agent ? Find(able, agent) : null;

    private static ClusterNode? Find(List<ClusterNode> nodes, string agent) => nodes.Find(n => n.AgentId == agent);
}

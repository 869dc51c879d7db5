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
internal static class Assignment
{
    private const double TopicSlack = 0.25;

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
    public static Dictionary<TopicPartition, ClusterNode> ComputeLeased(ClusterView view, bool ignorePreferences = false)
    {
        Dictionary<TopicPartition, ClusterNode> assigned = [];
        foreach (IGrouping<(string AgentGroup, bool IsHidden), TopicDescription> group in view.Topics.Values
            .Where(t => DurabilityRules.Of(t.Durability).CanMove).GroupBy(t => (t.AgentGroup, t.IsHidden)))
        {
            List<ClusterNode> nodes = [.. view.Nodes.Where(n => n.Session.AgentGroup == group.Key.AgentGroup && n.Session.Capacity > 0 && !n.IsDraining)];
            List<ClusterNode> reachable = nodes.FindAll(n => !IsCutOff(view, n));
            if (nodes.Count > 0)
            {
                // If no process can reach the others, clients and stores may still reach them all.
                List<ClusterNode> able = reachable.Count > 0 ? reachable : nodes;
                Assign([.. group], able, partition => ignorePreferences ? null : view.FindLease(partition)?.PreferredAgent, assigned);
                ApplyBalancer(view, group, able, assigned);
            }
        }
        return assigned;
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

    // This comes last. Otherwise each choice would use up room of its agent, and displace another partition.
    private static void ApplyBalancer(
        ClusterView view, IEnumerable<TopicDescription> topics, List<ClusterNode> able, Dictionary<TopicPartition, ClusterNode> assigned)
    {
        foreach (TopicDescription topic in view.FollowsBalancer ? topics : [])
        {
            for (int i = 0; i < topic.Partitions; i++)
            {
                if (view.FindLease(new TopicPartition(topic.Id, i)) is { } row && view.BalancedAgentOf(row) is { } agent
                    && able.Find(n => n.AgentId == agent) is { } chosen)
                {
                    assigned[row.Partition] = chosen;
                }
            }
        }
    }

    private static void Assign(
        List<TopicDescription> topics, List<ClusterNode> nodes, Func<TopicPartition, string?> preferredAgent,
        Dictionary<TopicPartition, ClusterNode> assigned)
    {
        Room all = new(topics.Sum(t => t.Partitions), nodes);
        List<(ulong Order, TopicPartition Partition, Room Topic)> open = [];
        foreach (TopicDescription topic in topics)
        {
            Room room = new(topic.Partitions, nodes, TopicSlack);
            for (int i = 0; i < topic.Partitions; i++)
            {
                TopicPartition partition = new(topic.Id, i);
                int preferred = preferredAgent(partition) is { } agent ? nodes.FindIndex(n => n.AgentId == agent) : -1;
                if (preferred < 0)
                {
                    open.Add((StableHash.Of(partition), partition, room));
                    continue;
                }
                assigned[partition] = nodes[preferred];
                all.Take(preferred);
                room.Take(preferred);
            }
        }
        open.Sort(static (a, b) => a.Order.CompareTo(b.Order));
        ulong[] seeds = [.. nodes.Select(n => StableHash.Of(n.AgentId))];
        foreach ((ulong order, TopicPartition partition, Room topic) in open)
        {
            int best = Choose(seeds, order, node => all.Has(node) && topic.Has(node)) ?? Choose(seeds, order, all.Has) ?? Choose(seeds, order, _ => true)!.Value;
            assigned[partition] = nodes[best];
            all.Take(best);
            topic.Take(best);
        }
    }

    private static int? Choose(ulong[] seeds, ulong order, Func<int, bool> hasRoom)
    {
        int? best = null;
        ulong highest = 0;
        for (int i = 0; i < seeds.Length; i++)
        {
            ulong score = StableHash.Mix(order ^ seeds[i]);
            if ((best is null || score > highest) && hasRoom(i))
            {
                (best, highest) = (i, score);
            }
        }
        return best;
    }
}

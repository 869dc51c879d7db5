using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>What a view of the cluster says about the replicas of a quorum partition.</summary>
internal static class ReplicaViews
{
    /// <summary>Chooses the server that should lead: the pinned one, the balancer's, the preferred one, the present one, or any that can.</summary>
    public static ClusterNode? ChooseLeader(ClusterView view, Lease lease, bool ignorePin = false)
    {
        ClusterNode? best = null;
        int bestRank = int.MaxValue;
        for (int i = 0; i < lease.Replicas?.Wanted.Count; i++)
        {
            int holder = lease.Replicas.Wanted[i].Holder;
            if (FindAble(view, lease.Replicas, holder) is not { } node)
            {
                continue;
            }
            int rank = Rank(node, holder);
            if (rank < bestRank)
            {
                best = node;
                bestRank = rank;
            }
        }

        // A leader that a move removes stays until the new replicas vote, because the move may be cancelled.
        if (bestRank > 0 && lease is { Holder: { } held, Replicas.Step: MoveStep.Waiting or MoveStep.Copying })
        {
            return view.Find(held) is { IsDraining: false } present ? present : best;
        }
        return best;

        int Rank(ClusterNode node, int holder) => node switch
        {
            _ when !ignorePin && node.AgentId == lease.PreferredAgent => 0,
            _ when node.AgentId == view.BalancedAgentOf(lease) => 1,
            _ when holder == lease.Replicas!.Preferred => 2,
            _ when node.Incarnation == lease.Holder => 3,
            _ => 4,
        };
    }

    /// <summary>Finds the server of a replica, if it could lead now.</summary>
    public static ClusterNode? FindAble(ClusterView view, ReplicaSet replicas, int holder) =>
        view.FindServerOf(holder) is { IsDraining: false } node && !replicas.Lagging.Contains(holder) ? node : null;

    public static PartitionReplicas Describe(ClusterView view, Lease lease, ReplicaSet replicas)
    {
        ClusterNode? leader = view.LeaderOf(lease.Partition).Node;
        bool moves = replicas.Step != MoveStep.None;
        List<ReplicaInfo> described = new(replicas.Wanted.Count);
        foreach ((int position, (int id, _)) in replicas.Wanted.Concat(replicas.Leaving).Index())
        {
            bool isWanted = position < replicas.Wanted.Count;
            bool leads = leader?.Session.Holder == id;
            bool isShown = isWanted || leads || (moves && replicas.Previous.Contains(id));
            if (!isShown || view.FindHolder(id) is not { } holder || described.Exists(r => r.Holder.NodeId == holder.NodeId))
            {
                continue;
            }
            bool isNew = moves && isWanted && !replicas.Previous.Contains(id);
            bool lags = replicas.Lagging.Contains(id);
            PartitionRole role = id switch
            {
                _ when leads => PartitionRole.Leader,
                _ when view.FindServerOf(id) is null => PartitionRole.Offline,
                _ when isNew && lags => PartitionRole.Learner,
                _ => PartitionRole.Follower,
            };
            described.Add(new ReplicaInfo(holder, role, leads || (leader is not null && role == PartitionRole.Follower && !lags))
            {
                // A wiped server that gets its replica back is missing from the partition, and no addition to it.
                IsAdding = isNew && !replicas.Previous.Any(former => view.FindHolder(former)?.NodeId == holder.NodeId),
                IsRemoving = !isWanted,
            });
        }
        bool mayReturn = !replicas.WasFilled() && (moves || replicas.Previous.All(id => view.FindHolder(id) is { } former && IsKept(former)));
        return new PartitionReplicas(described, replicas.Step)
        {
            IsFilling = moves && replicas.WasFilled(),
            FormerAgents = mayReturn ? [.. replicas.Previous.Select(id => view.FindHolder(id)?.AgentId ?? "?")] : [],
        };

        // A wiped server is a new holder with the same number.
        bool IsKept(ReplicaHolder former) => view.Holders.Any(h => h.NodeId == former.NodeId && h.State == HolderState.Active);
    }

    public static string ExplainOffline(PartitionReplicas? partition)
    {
        if (partition is null)
        {
            return "It waits for the servers that will hold its replicas.";
        }
        ReplicaInfo[] voters = [.. partition.Replicas.Where(r => r.Role != PartitionRole.Learner)];
        string[] missing = [.. voters.Where(r => r.Role == PartitionRole.Offline)
            .Select(r => r.Holder.State == HolderState.Lost ? $"the former folder of {r.Holder.AgentId}" : r.Holder.AgentId)];
        return missing.Length * 2 < voters.Length
            ? "Its replicas are electing a leader. If that lasts, check their logs and the network between their peer ports."
            : $"It needs a majority of its replicas, and these are offline: {string.Join(", ", missing)}. "
                + "Start them with their folders. If they are lost, see 'streamctl partition recover'.";
    }

    public static string ExplainMove(PartitionReplicas partition) =>
        partition.Replicas.FirstOrDefault(r => r is { IsRemoving: false, Role: PartitionRole.Offline }) is { } stopped
            ? $"The move of its replicas waits for '{stopped.Holder.AgentId}', which is offline."
            : $"Its replicas move to {string.Join(", ", partition.Replicas.Where(r => !r.IsRemoving).Select(r => r.Holder.AgentId))}.";
}

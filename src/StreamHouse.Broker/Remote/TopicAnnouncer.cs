using StreamHouse.Broker.Cluster;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Makes the API servers of an agent group read a change of topics before its client gets the response. A load balancer may send the client's next
/// request to any of them, and they poll for changes only once a second.
/// </summary>
internal sealed class TopicAnnouncer(IPeerCalls peers, ClusterFollower cluster, ClusterMembership membership)
{
    /// <summary>Completes when each other API server has answered or timed out.</summary>
    public Task AnnounceAsync() => AnnounceAsync(includesAgents: false);

    /// <summary>Makes the agents read the cluster too, so that all servers name the new leader of a quorum partition.</summary>
    public Task AnnounceToAllAsync() => AnnounceAsync(includesAgents: true);

    private async Task AnnounceAsync(bool includesAgents)
    {
        List<Task> calls = [.. cluster.View.Nodes
            .Where(n => (includesAgents || n.Session.Capacity == 0) && n.AgentId != membership.AgentId)
            .Select(peers.RefreshTopicsAsync)];
        foreach (Task call in calls)
        {
            await call;
        }
    }
}

using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Keeps a started node unready until it has caught up, so that a rolling restart waits for it. Thread-safe.</summary>
/// <remarks>
/// A node that has caught up once stays ready, and one of the live nodes is always ready. Nothing inside the cluster waits for readiness.
/// </remarks>
internal sealed class CatchUp(string name, Func<ClusterView> readView, Func<Guid> incarnation)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(0.5);

    private volatile bool _isDone;
    private long _lookedAt;

    /// <summary>Notices that the node has caught up, also if no probe asks then. Otherwise a later fault would count as its start.</summary>
    /// <remarks>One caller at a time.</remarks>
    public void Observe(Func<NodesReport?> readNodes, TimeProvider clock)
    {
        if (!_isDone && clock.GetElapsedTime(_lookedAt) >= LookInterval)
        {
            _ = Explain(readNodes());
            _lookedAt = clock.GetTimestamp();
        }
    }

    /// <summary>Says what the node waits for. Null if it is ready.</summary>
    /// <param name="nodes">The nodes of a Raft cluster. Null in a fleet.</param>
    public string? Explain(NodesReport? nodes)
    {
        // Without a leader the report is out of date, and the check of the metadata fails.
        if (_isDone || nodes is { Leader: null })
        {
            return null;
        }
        ClusterView view = readView();
        StopCheck check = new(nodes, view);

        // Until its session exists, the view can show the replicas of a former folder as in sync.
        NodeReport? self = nodes?.Nodes.LastOrDefault(n => n.Name == name && n.State != NodeState.Left);
        string? backlog = view.Find(incarnation()) is null || (nodes is not null && self is null) ? "It has not joined yet."
            : self is null ? check.ExplainLag(name) : check.ExplainBacklog(self);
        if (backlog is null)
        {
            _isDone = true;
            return null;
        }
        bool isAnotherReady = nodes is null
            ? view.Nodes.Any(n => n.AgentId != name && n.Session.Holder != 0 && check.ExplainLag(n.AgentId) is null)
            : nodes.Nodes.Any(n => n != self && n.IsLive && n.State != NodeState.Left && check.ExplainBacklog(n) is null);
        return isAnotherReady ? backlog : null;
    }
}
